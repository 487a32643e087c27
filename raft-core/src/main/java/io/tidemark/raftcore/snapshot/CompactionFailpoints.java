package io.tidemark.raftcore.snapshot;

import io.tidemark.mvcc.compaction.CompactionListener;
import io.tidemark.raftcore.failpoint.Failpoint;

/** Triggers the failpoints of physical compaction, at the same places as etcd. Stateless. */
final class CompactionFailpoints implements CompactionListener {
  @Override
  public void beforeBatch(boolean last) {
    (last ? Failpoint.BEFORE_FINISH_COMPACT : Failpoint.BEFORE_COMPACT_BATCH).hit();
  }

  @Override
  public void afterBatch(boolean last) {
    (last ? Failpoint.AFTER_FINISH_COMPACT : Failpoint.AFTER_COMPACT_BATCH).hit();
  }
}
