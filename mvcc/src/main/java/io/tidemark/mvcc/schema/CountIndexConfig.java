package io.tidemark.mvcc.schema;

/**
 * The parameters of the index that counts keys without a scan. It stores a key count per key range
 * (bucket) and per group of buckets, and the keys created and deleted per revision interval
 * (rollup). The rollup parameters are part of the storage format, because they determine the
 * revisions that a row covers.
 *
 * @param maxKeysPerBucket a bucket with more keys is split
 * @param maxBucketsPerGroup a group with more buckets is split
 * @param level1Revisions the number of revisions in a level 1 rollup
 * @param fanOut the number of rollups that form one rollup of the next level
 * @param levels the number of rollup levels above level 0, which holds single revisions
 */
public record CountIndexConfig(
    int maxKeysPerBucket, int maxBucketsPerGroup, int level1Revisions, int fanOut, int levels) {
  /** The production configuration. Tests use smaller values to reach the same code paths. */
  public static final CountIndexConfig DEFAULT = new CountIndexConfig(512, 256, 64, 16, 4);

  /**
   * Returns the size of the parts into which a bucket or group is split once it exceeds {@code
   * max}.
   */
  public static int half(int max) {
    return Math.max(1, max / 2);
  }

  /** Returns the number of revisions in a rollup of the given level, which is 1 for level 0. */
  public long revisionsPerRollup(int level) {
    long revisions = level == 0 ? 1 : level1Revisions;
    for (int i = 1; i < level; i++) {
      revisions *= fanOut;
    }
    return revisions;
  }

  /** Returns the start revision of the rollup that contains {@code revision}. */
  public long floorRollupStart(int level, long revision) {
    long revisions = revisionsPerRollup(level);
    return revision / revisions * revisions;
  }

  /** Returns the start revision of the first rollup that starts at or after {@code revision}. */
  public long ceilingRollupStart(int level, long revision) {
    return floorRollupStart(level, revision + revisionsPerRollup(level) - 1);
  }
}
