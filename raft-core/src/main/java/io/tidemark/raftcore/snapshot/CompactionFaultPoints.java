package io.tidemark.raftcore.snapshot;

import io.tidemark.mvcc.compaction.CompactionListener;
import io.tidemark.raftcore.faultpoint.FaultPoint;

/** The failpoints of physical compaction, at the places where etcd has them. Stateless. */
final class CompactionFaultPoints implements CompactionListener {
  @Override
  public void beforeBatch(boolean last) {
    (last ? FaultPoint.BEFORE_FINISH_COMPACT : FaultPoint.BEFORE_COMPACT_BATCH).hit();
  }

  @Override
  public void afterBatch(boolean last) {
    (last ? FaultPoint.AFTER_FINISH_COMPACT : FaultPoint.AFTER_COMPACT_BATCH).hit();
  }
}
