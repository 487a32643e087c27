package io.tidemark.mvcc.schema;

/**
 * Sizes in the family {@code count}. All but the limits of buckets are part of the format: what a
 * row stands for follows from them.
 *
 * @param maxKeysPerBucket keys in a bucket above which it is split
 * @param maxBucketsPerGroup buckets in a group above which it is split
 * @param level1Revisions revisions in a run of level 1
 * @param fanOut runs of one level in a run of the next
 * @param levels levels of runs above the single revisions
 */
public record CountIndexConfig(
    int maxKeysPerBucket, int maxBucketsPerGroup, int level1Revisions, int fanOut, int levels) {
  /** What every store has; tests walk the same paths with smaller numbers. */
  public static final CountIndexConfig DEFAULT = new CountIndexConfig(512, 256, 64, 16, 4);

  /** Keys or buckets in each part of one that is split. */
  public static int half(int max) {
    return Math.max(1, max / 2);
  }

  /** Revisions in a run; those of level 0 are the revisions themselves. */
  public long revisionsPerRollup(int level) {
    long revisions = level == 0 ? 1 : level1Revisions;
    for (int i = 1; i < level; i++) {
      revisions *= fanOut;
    }
    return revisions;
  }

  /** First revision of the run that holds {@code revision}. */
  public long floorRollupStart(int level, long revision) {
    long revisions = revisionsPerRollup(level);
    return revision / revisions * revisions;
  }

  /** First revision of the first run that begins at {@code revision} or later. */
  public long ceilingRollupStart(int level, long revision) {
    return floorRollupStart(level, revision + revisionsPerRollup(level) - 1);
  }
}
