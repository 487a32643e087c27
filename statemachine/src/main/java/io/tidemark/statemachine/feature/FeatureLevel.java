package io.tidemark.statemachine.feature;

import com.google.common.collect.Sets;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.statemachine.request.AdmissionValidator;
import java.util.Set;

/**
 * The rules by which entries are applied while the cluster is at one level. Immutable. Once a level
 * has been released, its rules never change.
 *
 * @param number 1 for the first level, and consecutive from there
 * @param release the first release that supports this level, as {@code major.minor}
 * @param commandKinds the kinds of commands that may be proposed
 * @param limits the limits that are checked at apply time
 */
public record FeatureLevel(
    int number, String release, Set<KindCase> commandKinds, ApplyLimits limits) {
  /**
   * The level at which a new cluster starts, and a restored one that needs no later level. Its
   * limits let every entry fit into a member with 256 MiB, and admit one scan of a million keys.
   */
  public static final FeatureLevel BASELINE =
      new FeatureLevel(
          1,
          "0.5",
          CommandTraits.kindsAt(1),
          new ApplyLimits(
              /* maxResponseBytes= */ 1L << 20,
              /* maxSupersededBytes= */ 4L << 20,
              /* maxKeptValueBytes= */ 4L << 20,
              /* maxScannedKeys= */ 1_050_000,
              /* maxExpiredKeys= */ 2048,
              /* maxStoredResultBytes= */ 8 << 10,
              /* maxLeaseTtlSeconds= */ 9_000_000_000L,
              AdmissionValidator.MAX_NESTED_OPERATIONS,
              /* maxVisitedKeys= */ 2048));

  /**
   * The level of release 0.6, which adds the quotas of prefixes, standbys and a pending revision
   * bump.
   */
  public static final FeatureLevel LEVEL_2 =
      new FeatureLevel(2, "0.6", CommandTraits.kindsAt(2), BASELINE.limits());

  /**
   * The level of release 0.7. A promotion can be aborted, a standby copies quotas and the times of
   * revisions, and a fence stops changes of users.
   */
  public static final FeatureLevel LEVEL_3 =
      new FeatureLevel(3, "0.7", CommandTraits.kindsAt(3), BASELINE.limits());

  public FeatureLevel {
    commandKinds = Sets.immutableEnumSet(commandKinds);
  }

  /**
   * Returns whether a command may be proposed at this level. A command of a later level must stay
   * out of the log, because it would stop every member that cannot decode it.
   */
  public boolean allows(KindCase kind) {
    return commandKinds.contains(kind);
  }

  /** Returns whether this level is {@code other} or a later one. */
  public boolean isAtLeast(FeatureLevel other) {
    return number >= other.number;
  }

  /** Returns the request that raises a cluster to this level. */
  public RaiseFeatureLevelRequest toRequest() {
    return RaiseFeatureLevelRequest.newBuilder().setLevel(number).setRelease(release).build();
  }
}
