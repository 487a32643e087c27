package io.tidemark.backup;

import java.util.List;

/** Lists the codecs of all buckets, sorted by bucket name. */
final class BucketCodecs {
  private BucketCodecs() {}

  /** Returns new codecs for a single file. Some codecs are stateful and cannot be reused. */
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
        new MetaBucket(),
        new PolicyBucket(),
        new RevisionBucket());
  }
}
