// Repeats a request, and records how old its last result is.

const TIMEOUT_MS = 3000;

/** The time by which a refresh may be late before its data counts as stale. */
export const GRACE_MS = 4000;

export class Poller {
  /**
   * load(timeout) makes the requests. It passes timeout() to each as its signal, which also aborts
   * the request when the poller stops. onDone() runs after each attempt.
   */
  constructor(periodMs, load, onDone = () => {}) {
    Object.assign(this, { periodMs, load, onDone, updatedAt: 0, failure: null });
  }

  /** Polls immediately, and then periodically. */
  async start() {
    this.stop();
    const { signal } = (this.aborter = new AbortController());
    const startedAt = Date.now();
    const failure = await this.load(() => AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)])).then(() => null, (cause) => cause);
    if (signal.aborted) return;
    this.failure = failure;
    if (!failure) this.updatedAt = startedAt;
    this.timer = setTimeout(() => this.start(), this.periodMs);
    this.onDone();
  }

  stop() {
    clearTimeout(this.timer);
    this.aborter?.abort();
  }

  /** Whether the last attempt failed, or the next result is overdue. */
  get stale() {
    return this.failure !== null || Date.now() - this.updatedAt > this.periodMs + GRACE_MS;
  }
}
