package io.tidemark.common.failpoint;

/** Delays the apply of the next committed entry in this JVM by 300 ms. */
public final class DelayedApply implements AutoCloseable {
  public DelayedApply() {
    Failpoint.BEFORE_APPLY_ENTRY.set("1*sleep(300)");
  }

  /** Returns whether the entry is committed and has reached the delay. */
  public boolean wasHit() {
    return Failpoint.BEFORE_APPLY_ENTRY.hits() > 0;
  }

  @Override
  public void close() {
    Failpoint.BEFORE_APPLY_ENTRY.clear();
  }
}
