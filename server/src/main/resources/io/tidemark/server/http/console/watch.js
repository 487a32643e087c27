// One watch of a prefix. It outlives its streams, and keeps the newest events. Events that arrive
// faster than they can be shown are counted and dropped.

import { ApiError, OUT_OF_RANGE, stream, UNAVAILABLE } from "./api.js";
import { prefixEnd, toBase64 } from "./bytes.js";
import { describeFailure } from "./failures.js";
import { count, formatTime } from "./format.js";

const MAX_EVENTS = 400;
const PUBLISH_INTERVAL_MS = 100;
const RETRY_MS = 1000;

/**
 * @template T
 */
export class Watch {
  /** @type {{id: number, at: string, summary: T}[]} The events to show, newest first. */
  events = [];
  /** @type {{id: number, at: string, event: object}[]} */
  pending = [];
  total = 0;
  skipped = 0;
  paused = false;
  stopped = false;
  connected = false;
  disconnectedAt = 0;

  /** What to say while there is no stream. */
  note = "Connecting.";

  /**
   * @param {Uint8Array} prefix
   * @param {number} startRevision 0 for the next one
   * @param {(event: object) => T} summarize returns what is kept of an event
   * @param {() => void} onChange
   */
  constructor(prefix, startRevision, summarize, onChange) {
    this.range = { key: prefix.length ? toBase64(prefix) : "AA==", range_end: toBase64(prefixEnd(prefix)) };
    this.next = startRevision;
    this.summarize = summarize;
    this.onChange = onChange;
  }

  /** Runs until it is disconnected. If the stream fails, resumes after the last revision received. */
  async connect() {
    if (this.stopped || this.aborter) return;
    const { signal } = (this.aborter = new AbortController());
    this.note = "Connecting.";
    while (!signal.aborted) {
      const request = { create_request: { ...this.range, start_revision: String(this.next), prev_kv: true, fragment: true } };
      const failure = await stream("/v3/watch", request, (message) => this.#receive(message), signal).catch((cause) => cause);
      if (signal.aborted) return;
      if (failure && failure.code !== UNAVAILABLE) return this.stop(failure);
      const plan = this.next ? `Resuming from revision ${count(this.next)}.` : "Trying again.";
      this.note = failure ? `Watch interrupted: ${describeFailure(failure)}. ${plan}` : "The member closed the watch stream. Reconnecting.";
      this.#markDisconnected();
      this.onChange();
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }

  disconnect() {
    this.aborter?.abort();
    this.aborter = null;
    this.#markDisconnected();
  }

  /** @param {Error} [failure] */
  stop(failure) {
    this.disconnect();
    Object.assign(this, { stopped: true, note: "Stopped.", failure });
    this.onChange();
  }

  togglePause() {
    this.paused = !this.paused;
    this.#publish();
  }

  #markDisconnected() {
    if (this.connected) this.disconnectedAt = Date.now();
    this.connected = false;
  }

  /** @param {any} message a WatchResponse */
  #receive(message) {
    if (message.canceled) throw new ApiError(cancelReason(message, this.next), OUT_OF_RANGE);
    this.connected = true;
    if (this.next === 0 && message.created) this.next = Number(message.header.revision) + 1;
    for (const event of message.events ?? []) {
      // A fragment may end within a revision, which must then be requested again.
      this.next = Math.max(this.next, Number(event.kv.mod_revision) + (message.fragment ? 0 : 1));
      this.pending.push({ id: this.total++, at: formatTime(), event });
    }
    this.skipped += this.pending.splice(0, Math.max(0, this.pending.length - MAX_EVENTS)).length;
    this.timer ??= setTimeout(() => this.#publish(), PUBLISH_INTERVAL_MS);
  }

  #publish() {
    clearTimeout(this.timer);
    this.timer = undefined;
    if (!this.paused) {
      const added = this.pending.splice(0).reverse().map(({ id, at, event }) => ({ id, at, summary: this.summarize(event) }));
      this.events = [...added, ...this.events].slice(0, MAX_EVENTS);
    }
    this.onChange();
  }
}

/**
 * @param {any} message a WatchResponse
 * @param {number} revision the next one that was wanted
 */
function cancelReason(message, revision) {
  const compacted = Number(message.compact_revision ?? 0);
  return compacted > 0 ? `Revision ${count(revision)} has been compacted. The oldest revision that is left is ${count(compacted)}.` : message.cancel_reason || "The member canceled the watch.";
}
