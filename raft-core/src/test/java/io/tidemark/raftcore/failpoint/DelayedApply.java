package io.tidemark.raftcore.failpoint;

/** The next entry in this JVM is applied some time after its commit. */
public final class DelayedApply implements AutoCloseable {
  public DelayedApply() {
    Failpoint.BEFORE_APPLY_ENTRY.set("1*sleep(300)");
  }

  /** Whether that entry is committed. */
  public boolean wasHit() {
    return Failpoint.BEFORE_APPLY_ENTRY.hits() > 0;
  }

  @Override
  public void close() {
    Failpoint.BEFORE_APPLY_ENTRY.clear();
  }
}
