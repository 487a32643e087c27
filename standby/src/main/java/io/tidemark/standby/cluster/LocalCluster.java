package io.tidemark.standby.cluster;

import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.member.store.LocalStore;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.standby.Standby;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** The standby's own cluster, as this member sees it. Thread-safe. */
public interface LocalCluster {
  /** A wait for the copy fails after this time without progress. */
  Duration PROGRESS_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The settings of this member.
   *
   * @param maxEventBytes the size of the largest change that fits into an entry
   * @param maxBacklogBytes the most history to ask of etcd with a watch
   * @param quotaBytes the storage quota; negative for none
   * @param exposesSource whether the source demands a client certificate, and this member does not
   */
  record Settings(int maxEventBytes, int maxBacklogBytes, long quotaBytes, boolean exposesSource) {}

  Settings settings();

  LocalStore store();

  /** Returns whether this member believes that it is the leader. */
  boolean leads();

  long nanoTime();

  /** Returns the milliseconds since the epoch. */
  long wallMillis();

  /** Proposes a command. The result blocks until the command has succeeded, or else throws. */
  Runnable submit(StandbyCommand.Builder command);

  /** Blocks until this member has applied all committed entries. */
  void catchUp();

  /** Blocks until an applied entry has made a condition true. Returns false after the timeout. */
  boolean await(BooleanSupplier condition, Duration timeout);

  /** Blocks until a command has succeeded. */
  default void propose(StandbyCommand.Builder command) {
    submit(command).run();
  }

  default Standby standby() {
    return store().standby();
  }

  default boolean isActive() {
    return standby() instanceof Standby.Active;
  }

  /** Returns the progress of a cluster that is a standby, or has been one. */
  default Standby.Progress progress() {
    return ((Standby.Copy) standby()).progress();
  }

  /** Returns whether the commands and fields of feature level 3 may be proposed. */
  default boolean hasLevel3() {
    return store().clusterVersion().level().isAtLeast(FeatureLevel.LEVEL_3);
  }

  /** Returns why the standby does not follow its source, unless that is the source's fault. */
  default Optional<String> obstacle() {
    return standby() instanceof Standby.Halted halted && corruptAlarm().isEmpty()
        ? Optional.of(halted.reason())
        : corruptAlarm();
  }

  /** Describes the standby's own CORRUPT alarm, under which it applies no copy and no promotion. */
  default Optional<String> corruptAlarm() {
    if (store().alarms().isFenced()) {
      return Optional.of(
          "a standby of this standby has fenced it; finish that promotion, or run `standby promote --abort` there; to discard that standby, delete its data, and run `tidemarkctl alarm disarm --lift-fence` here");
    }
    return store().alarms().isActive(AlarmType.CORRUPT)
        ? Optional.of(
            "the standby itself has a CORRUPT alarm; replace the member that `alarm list` names")
        : Optional.empty();
  }

  /** Returns why the standby would reject every put after a promotion. */
  default Optional<String> lackOfSpace() {
    long size = store().logicalBytes();
    long quota = settings().quotaBytes();
    if (quota >= 0 && size >= quota) {
      return Optional.of(
          "the standby holds %d bytes, so its quota of %d would reject every write; raise --quota-backend-bytes on its members"
              .formatted(size, quota));
    }
    return store().alarms().isActive(AlarmType.NOSPACE)
        ? Optional.of(
            "the standby itself has a NOSPACE alarm, so it would reject every put; see `alarm list`")
        : Optional.empty();
  }

  /** Returns whether this member has a revision of the source, or has been promoted. */
  default boolean hasReached(long revision) {
    return store().completeRevision() >= revision || !isActive();
  }

  /** Blocks until this member has reached a revision of the source, as long as it advances. */
  default void awaitRevision(long revision) {
    if (!awaitWhileAdvancing(() -> hasReached(revision))) {
      throw new StandbyException(
          "the standby stays at revision %d, and the source is at %d; see `standby status`"
              .formatted(store().revision(), revision));
    }
  }

  /** Blocks while the copy advances, and returns whether a condition has become true. */
  default boolean awaitWhileAdvancing(BooleanSupplier condition) {
    long sequence;
    do {
      sequence = progress().sequence();
      if (await(condition, PROGRESS_TIMEOUT)) {
        return true;
      }
    } while (progress().sequence() > sequence);
    return false;
  }
}
