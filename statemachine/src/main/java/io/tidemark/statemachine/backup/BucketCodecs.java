package io.tidemark.statemachine.backup;

import java.util.List;

/** etcd's buckets in the order of their names. */
final class BucketCodecs {
  private BucketCodecs() {}

  /** For one file: some remember what they have read. */
  static List<BucketCodec> all(Runnable throttle) {
    return List.of(
        new AlarmBucket(),
        new AuthBuckets.Status(),
        new AuthBuckets.Roles(),
        new AuthBuckets.Users(),
        new EmptyBucket("cluster"),
        new KeyBucket(throttle),
        new LeaseBucket(),
        new MembersBucket(),
        new EmptyBucket("members_removed"),
        new MetaBucket());
  }
}
