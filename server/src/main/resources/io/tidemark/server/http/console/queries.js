// The responses from which a view is rendered. Each rendering asks for all that it needs. What it
// no longer asks for is aborted and forgotten, so neither a late nor an old response can show.

import { INVALID_ARGUMENT, OUT_OF_RANGE, PERMISSION_DENIED } from "./api.js";

// A request is repeated no sooner than MIN_PAUSE_MS after its end, or PAUSE_FACTOR times its
// duration if that is longer.
const MIN_PAUSE_MS = 500;
const PAUSE_FACTOR = 10;

/**
 * @template T
 * @typedef {object} Result
 * @property {T} [data]
 * @property {Error & {code?: number}} [failure]
 * @property {boolean} outdated The data answers an earlier request, and may only hold the layout.
 * @property {string} [progress] What a load in progress has reported.
 */

/**
 * @typedef {object} Options
 * @property {unknown} [edition] When this changes, the response may have too, and is loaded again after a pause.
 * @property {number} [extent] How much of a list is wanted. When this changes, it is loaded again at once.
 * @property {boolean} [background] Whether the view is current without this response.
 */

/**
 * Returns whether a failure is the member's answer to the request, rather than a fault.
 * @param {{code?: number} | undefined} failure
 */
export function isRefusal(failure) {
  return [INVALID_ARGUMENT, PERMISSION_DENIED, OUT_OF_RANGE].includes(failure?.code);
}

export class Queries {
  #entries = new Map();
  #asked = new Set();
  #onChange;

  /** @param {() => void} onChange runs when a result has changed */
  constructor(onChange) {
    this.#onChange = onChange;
  }

  /**
   * Runs a rendering, and forgets what it has not asked for.
   * @template T
   * @param {() => T} render
   * @returns {T}
   */
  during(render) {
    this.#asked.clear();
    try {
      return render();
    } finally {
      this.#forget((_, slot) => !this.#asked.has(slot));
    }
  }

  /**
   * Returns what is known of a request, and starts it if needed.
   * @template T
   * @param {string} slot the place on the page that shows the response
   * @param {unknown} request all else that determines the response, compared as JSON
   * @param {(signal: AbortSignal, report: (progress: string) => void) => Promise<T>} load
   * @param {Options} [options]
   * @returns {Result<T>}
   */
  ask(slot, request, load, options = {}) {
    this.#asked.add(slot);
    const id = JSON.stringify(request);
    let entry = this.#entries.get(slot);
    if (entry?.id !== id) {
      entry?.aborter?.abort();
      entry = { id, data: entry?.data, outdated: entry?.data !== undefined, currentAt: 0 };
      this.#entries.set(slot, entry);
    }
    if (!entry.options || entry.options.extent !== options.extent) this.#start(entry, load, options);
    else if (!entry.aborter) {
      const unchanged = entry.options.edition === options.edition && (!entry.failure || isRefusal(entry.failure));
      if (unchanged) entry.currentAt = Date.now();
      // A request without an edition may be a long scan, which only the user should repeat.
      else if (options.edition !== undefined && Date.now() >= entry.pausedUntil) this.#start(entry, load, options);
    }
    return entry;
  }

  async #start(entry, load, options) {
    entry.aborter?.abort();
    const { signal } = (entry.aborter = new AbortController());
    const startedAt = Date.now();
    entry.options = options;
    const report = (progress) => {
      entry.progress = progress;
      this.#onChange();
    };
    const { data, failure } = await load(signal, report).then((data) => ({ data }), (failure) => ({ failure }));
    if (signal.aborted) return;
    const answered = !failure || isRefusal(failure);
    // After a fault, the last response to the same request stays, and the view says how old it is.
    if (answered || entry.outdated) entry.data = data;
    if (answered) entry.currentAt = startedAt;
    const pause = Math.max(MIN_PAUSE_MS, answered ? PAUSE_FACTOR * (Date.now() - startedAt) : 0);
    Object.assign(entry, { failure, outdated: false, aborter: null, progress: undefined, pausedUntil: Date.now() + pause });
    this.#onChange();
  }

  /** Aborts the requests in flight. The next rendering that asks for one starts it again. */
  suspend() {
    for (const entry of this.#entries.values()) {
      if (!entry.aborter) continue;
      entry.aborter.abort();
      entry.aborter = entry.options = null;
    }
  }

  /** Forgets the failures, so that their requests are tried again. */
  retry() {
    this.#forget((entry) => entry.failure && entry.data === undefined);
  }

  clear() {
    this.#forget(() => true);
  }

  #forget(isUnwanted) {
    for (const [slot, entry] of this.#entries) {
      if (!isUnwanted(entry, slot)) continue;
      entry.aborter?.abort();
      this.#entries.delete(slot);
    }
  }

  /**
   * Returns when the oldest of the responses was last known to be current, and a fault if there is one.
   * @returns {{updatedAt: number, failure: Error | null}}
   */
  freshness() {
    const entries = [...this.#entries.values()].filter((entry) => !entry.options?.background);
    const failure = entries.find((entry) => entry.failure && !isRefusal(entry.failure))?.failure ?? null;
    const times = entries.map((entry) => entry.currentAt).filter(Boolean);
    return { updatedAt: times.length || !entries.length ? Math.min(Date.now(), ...times) : 0, failure };
  }
}
