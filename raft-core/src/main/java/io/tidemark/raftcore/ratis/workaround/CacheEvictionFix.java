package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.AwaitToRun;

/**
 * Keeps the cache of log segments bounded while a follower is down.
 *
 * <p>Ratis signals its eviction thread whenever it caches another segment. While a follower lags,
 * each run evicts only one, and signals that arrive during a run are lost. The cache then only ever
 * grows while a backup or another follower reads old entries, until the heap is full.
 */
public final class CacheEvictionFix {
  private static final String FIELD = "cacheEviction";

  /** Far more than the segments that are read or closed during one run. */
  private static final int MAX_EVICTIONS_PER_RUN = 32;

  private static final RatisReflection CHECK_AND_EVICT =
      RatisReflection.method("server.raftlog.segmented.SegmentedRaftLog", "checkAndEvictCache");

  private CacheEvictionFix() {}

  /** Replaces the eviction thread of an open log, and returns the new one, which Ratis closes. */
  public static AwaitToRun install(RaftServer.Division division) {
    RaftLog log = division.getRaftLog();
    Runnable evictSurplus =
        () -> {
          for (int i = 0; i < MAX_EVICTIONS_PER_RUN; i++) {
            var unused = CHECK_AND_EVICT.invoke(log);
          }
        };
    AwaitToRun replaced = (AwaitToRun) RatisReflection.getField(log, FIELD);
    AwaitToRun eviction = new AwaitToRun(division.getMemberId() + "-" + FIELD, evictSurplus);
    RatisReflection.setField(log, FIELD, eviction.start());
    replaced.close();
    return eviction;
  }
}
