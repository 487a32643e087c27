package io.tidemark.statemachine.feature;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.command.CommandKind;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.request.AdmissionValidator;
import java.util.EnumSet;
import java.util.Set;

/**
 * The rules by which entries are applied while the cluster is at one level. Immutable. Once a level
 * has been released, its rules never change.
 *
 * @param number 1 for the first level, and consecutive from there
 * @param release the first release that supports this level, as {@code major.minor}
 * @param commandKinds the kinds of commands that may be proposed
 * @param limits the limits that are checked at apply time
 * @param separatesLargeValues whether the store may keep large values in a column family of their
 *     own (store format 5), and find changes by key; this changes no outcome, hash or logical size
 */
public record FeatureLevel(
    int number,
    String release,
    Set<CommandKind> commandKinds,
    ApplyLimits limits,
    boolean separatesLargeValues) {
  /** The level at which a new cluster starts, and one that was restored from a backup. */
  public static final FeatureLevel LEVEL_1 =
      new FeatureLevel(
          1,
          "0.1",
          ImmutableSet.<CommandKind>builder()
              .addAll(EnumSet.range(CommandKind.PUT, CommandKind.RAISE_FEATURE_LEVEL))
              .addAll(EnumSet.range(CommandKind.LEASE_GRANT, CommandKind.EXPIRE_LEASE))
              .addAll(EnumSet.range(CommandKind.AUTHENTICATED, CommandKind.ISSUE_TOKEN))
              .build(),
          new ApplyLimits(
              /* maxResponseBytes= */ 32L << 20,
              /* maxSupersededBytes= */ 16L << 20,
              /* maxReplacedBytes= */ 512L << 20,
              /* maxKeptValueBytes= */ 16L << 20,
              /* maxScannedKeys= */ 4_000_000,
              /* maxExpiredKeys= */ 2048,
              /* maxStoredResultBytes= */ 64 << 10,
              /* maxLeaseTtlSeconds= */ 9_000_000_000L,
              /* maxOperations= */ Integer.MAX_VALUE,
              /* maxVisitedKeys= */ Long.MAX_VALUE),
          /* separatesLargeValues= */ false);

  /**
   * Adds read replicas, policies and the time of entries, and changes how large values are stored.
   * Its limits let every entry fit into a member with 256 MiB.
   */
  public static final FeatureLevel LEVEL_2 =
      new FeatureLevel(
          2,
          "0.2",
          Sets.union(
              LEVEL_1.commandKinds,
              EnumSet.of(CommandKind.READ_REPLICA_ADD, CommandKind.CHANGE_POLICY)),
          new ApplyLimits(
              /* maxResponseBytes= */ 16L << 20,
              /* maxSupersededBytes= */ 4L << 20,
              /* maxReplacedBytes= */ 512L << 20,
              /* maxKeptValueBytes= */ 4L << 20,
              /* maxScannedKeys= */ 1_000_000,
              /* maxExpiredKeys= */ 2048,
              /* maxStoredResultBytes= */ 64 << 10,
              /* maxLeaseTtlSeconds= */ 9_000_000_000L,
              AdmissionValidator.MAX_NESTED_OPERATIONS,
              /* maxVisitedKeys= */ 2048),
          /* separatesLargeValues= */ true);

  /** Counts the work of applying a command. The limit still admits one scan of a million keys. */
  public static final FeatureLevel LEVEL_3 =
      new FeatureLevel(
          3,
          "0.3",
          LEVEL_2.commandKinds,
          LEVEL_2.limits.withMaxScannedKeys(1_050_000),
          /* separatesLargeValues= */ true);

  public FeatureLevel {
    commandKinds = Sets.immutableEnumSet(commandKinds);
  }

  /** Returns whether a new entry carries the time at which it is proposed. */
  public boolean stampsEntries() {
    return number >= LEVEL_2.number;
  }

  /**
   * Returns whether the response limit counts what a transaction's earlier steps add to its ranges:
   * values kept with {@code ignore_value}, and keys that move up into a range's limit.
   */
  public boolean boundsRangesAfterWrites() {
    return number >= LEVEL_2.number;
  }

  /**
   * Returns whether the results of an entry are stored for deduplication even if they include a
   * read of several keys. Every member must then compute that response.
   */
  public boolean storesRangeResponses() {
    return number < LEVEL_2.number;
  }

  /**
   * Returns whether {@link ApplyLimits#maxScannedKeys} also limits a transaction's compares, and an
   * entry's transactions end with the first response that does not fit.
   */
  public boolean limitsTxnReads() {
    return number >= LEVEL_2.number;
  }

  /**
   * Returns whether {@link ApplyLimits#maxScannedKeys} limits the counted work of all of a
   * command's reads, instead of an estimate for some of them.
   */
  public boolean countsWork() {
    return number >= LEVEL_3.number;
  }

  /** Returns the error for a write that exceeds a limit. Level 1 does not name the cause. */
  public EtcdError tooLarge(EtcdError cause) {
    return number >= LEVEL_2.number ? cause : EtcdError.REQUEST_TOO_LARGE;
  }

  /**
   * Returns whether an encoded command may be proposed at this level. A command of a later level
   * must stay out of the log, because it would stop every member that cannot decode it.
   */
  public boolean allows(ByteString command) {
    return commandKinds.contains(CommandKind.of(command.byteAt(0)))
        && commandKinds.contains(EntryCodec.unwrappedKind(command));
  }
}
