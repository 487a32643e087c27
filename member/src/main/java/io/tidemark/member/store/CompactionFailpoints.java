package io.tidemark.member.store;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.mvcc.compaction.CompactionListener;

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
