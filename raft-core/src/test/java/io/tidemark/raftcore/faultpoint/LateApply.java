package io.tidemark.raftcore.faultpoint;

/** The next entry in this JVM is applied some time after its commit. */
public final class LateApply implements AutoCloseable {
  public LateApply() {
    FaultPoint.BEFORE_APPLY_ENTRY.set("1*sleep(300)");
  }

  /** Whether that entry is committed. */
  public boolean begun() {
    return FaultPoint.BEFORE_APPLY_ENTRY.hits() > 0;
  }

  @Override
  public void close() {
    FaultPoint.BEFORE_APPLY_ENTRY.clear();
  }
}
