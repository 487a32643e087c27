package io.tidemark.mvcc.schema;

/**
 * The parameters of the index that counts keys without a scan. It stores a key count per key range
 * (bucket) and per group of buckets.
 *
 * @param maxKeysPerBucket a bucket with more keys is split
 * @param maxBucketsPerGroup a group with more buckets is split
 */
public record CountIndexConfig(int maxKeysPerBucket, int maxBucketsPerGroup) {
  /** The production configuration. Tests use smaller values to reach the same code paths. */
  public static final CountIndexConfig DEFAULT = new CountIndexConfig(512, 256);

  /**
   * Returns the size of the parts into which a bucket or group is split once it exceeds {@code
   * max}.
   */
  public static int half(int max) {
    return Math.max(1, max / 2);
  }
}
