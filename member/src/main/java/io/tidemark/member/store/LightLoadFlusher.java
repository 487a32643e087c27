package io.tidemark.member.store;

import java.time.Duration;

/**
 * Flushes the store early while the load is light. After a crash, a member applies everything since
 * the last flush again, on a cold JVM. That time depends on the number of entries, and under a
 * light load each write is an entry of its own. A busy member has no time to spare for more
 * flushes, and leaves them to the store.
 *
 * <p>Confined to the apply thread.
 */
public final class LightLoadFlusher {
  /** Each flush leaves a file of events that is never merged, so it must not be tiny. */
  static final int INTERVAL_BYTES = 4 << 20;

  /** The load is light if the entries of an interval take at least this long to arrive. */
  static final Duration MIN_INTERVAL = Duration.ofSeconds(4);

  private final Runnable startFlush;
  private long bytes;
  private long intervalStartNanos;

  /**
   * Creates a flusher whose first interval starts now.
   *
   * @param startFlush must not block
   */
  public LightLoadFlusher(Runnable startFlush, long nowNanos) {
    this.startFlush = startFlush;
    this.intervalStartNanos = nowNanos;
  }

  /** Counts an applied entry, and starts a flush if one is due. */
  public void onApplied(int entryBytes, long nowNanos) {
    bytes += entryBytes;
    if (bytes < INTERVAL_BYTES) {
      return;
    }
    if (nowNanos - intervalStartNanos >= MIN_INTERVAL.toNanos()) {
      startFlush.run();
    }
    bytes = 0;
    intervalStartNanos = nowNanos;
  }
}
