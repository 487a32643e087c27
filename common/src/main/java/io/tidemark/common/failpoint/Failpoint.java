package io.tidemark.common.failpoint;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A named fault injection point, like those of etcd's gofail. Failpoints that also exist in etcd
 * have etcd's names. A disabled failpoint costs one volatile read. Thread-safe.
 */
public enum Failpoint {
  /** On the apply thread, before a command entry is applied. */
  BEFORE_APPLY_ENTRY("beforeApplyOneEntryNormal"),

  /** On the apply thread, after a command entry is applied and before listeners are notified. */
  AFTER_APPLY_ENTRY("afterApplyOneEntryNormal"),

  /** On the proposing thread, under the log lock, before the leader appends an entry. */
  BEFORE_LEADER_APPEND("raftBeforeLeaderAppend"),

  /**
   * On the log worker, before entries are written to the Raft log and fsynced. Also on the leader's
   * appender threads before each periodic heartbeat, because etcd's tests use it to silence an idle
   * leader. {@link #BEFORE_SYNC} stalls only the disk.
   */
  BEFORE_SAVE("raftBeforeSave"),

  /** On the log worker, after entries are fsynced and before they are acknowledged. */
  AFTER_SAVE("raftAfterSave"),

  /** On the log worker, between the write and the fsync of the Raft log. */
  BEFORE_SYNC("walBeforeSync"),

  /** On the log worker, after the fsync and before the durable index is recorded. */
  AFTER_SYNC("walAfterSync"),

  /** Before the term and the vote are fsynced. The subject is the member's peer ID. */
  BEFORE_SYNC_HARD_STATE("raftBeforeSyncHardState"),

  /** Before the leader sends an AppendEntries request, which is the subject. */
  BEFORE_SEND_APPEND("raftBeforeSendAppend"),

  /**
   * Before a Raft request counts as contact with its sender. The subject is the header of the
   * request, which is dropped if the action returns true.
   */
  BEFORE_RECEIVE("raftBeforeReceive"),

  /** On the apply thread, before a stored membership change takes effect on this member. */
  BEFORE_CONF_CHANGE("beforeApplyOneConfChange"),

  /** On the lease thread, before the leader confirms its leadership for a batch of keep-alives. */
  BEFORE_RENEW("beforeCheckpointInLeaseRenew"),

  /** On a gRPC thread, before the last chunk of a received snapshot is saved. */
  BEFORE_SAVE_SNAPSHOT("raftBeforeSaveSnap"),

  /** On a gRPC thread, after the last chunk of a received snapshot is saved. */
  AFTER_SAVE_SNAPSHOT("raftAfterSaveSnap"),

  /** On the apply thread, before a received snapshot is opened. */
  BEFORE_OPEN_SNAPSHOT("applyBeforeOpenSnapshot"),

  /** On the apply thread, after a received snapshot is opened. */
  AFTER_OPEN_SNAPSHOT("applyAfterOpenSnapshot"),

  /** On the apply thread, before the store from a received snapshot replaces the live store. */
  BEFORE_APPLY_SNAPSHOT("raftBeforeApplySnap"),

  /** On the apply thread, after the store from a received snapshot has replaced the live store. */
  AFTER_APPLY_SNAPSHOT("raftAfterApplySnap"),

  /** On the background thread, before a checkpoint is published as the latest snapshot. */
  BEFORE_PUBLISH("checkpointBeforePublish"),

  /** On the background thread, after a checkpoint is published and before the log is purged. */
  BEFORE_PURGE("checkpointBeforePurge"),

  /** On the apply thread, after a compaction is recorded and before physical compaction starts. */
  AFTER_COMPACT("compactAfterCommitScheduledCompact"),

  /** On the compaction thread, before each batch of a physical compaction except the last. */
  BEFORE_COMPACT_BATCH("compactBeforeCommitBatch"),

  /** On the compaction thread, after each batch of a physical compaction except the last. */
  AFTER_COMPACT_BATCH("compactAfterCommitBatch"),

  /** On the compaction thread, before the last batch, which marks the compaction as finished. */
  BEFORE_FINISH_COMPACT("compactBeforeSetFinishedCompact"),

  /** On the compaction thread, after the last batch of a physical compaction. */
  AFTER_FINISH_COMPACT("compactAfterSetFinishedCompact"),

  /** On the background thread, before Defragment waits for physical compaction. */
  BEFORE_DEFRAG("defragBeforeCopy"),

  /**
   * At the same place as {@link #BEFORE_DEFRAG}; the gofail action {@code return("TEXT")} fails the
   * Defragment request with that text.
   */
  DEFRAG_FAIL("defragdbFail"),

  /** Before a standby proposes a part of a snapshot of its source. */
  BEFORE_LOAD_PART("standbyBeforeLoadPart"),

  /** In the promotion of a standby, after the writes of the source have been stopped. */
  AFTER_FENCE_SOURCE("standbyAfterFence"),

  /** In the promotion of a standby, before the entry that lets it take writes is proposed. */
  BEFORE_PROMOTE_STANDBY("standbyBeforePromote");

  private final String gofailName;
  private volatile @Nullable Predicate<Object> action;

  Failpoint(String gofailName) {
    this.gofailName = gofailName;
  }

  public String gofailName() {
    return gofailName;
  }

  /** Runs the action if this failpoint is enabled. The action may sleep, throw or exit. */
  public void hit() {
    hit(this);
  }

  /** Like {@link #hit()}, and returns the result of the action, or false if there is none. */
  @CanIgnoreReturnValue
  public boolean hit(Object subject) {
    Predicate<Object> current = action;
    return current != null && current.test(subject);
  }

  /** Makes every later hit run {@code onHit}, on the thread that reaches this failpoint. */
  public void enable(Runnable onHit) {
    action =
        subject -> {
          onHit.run();
          return false;
        };
  }

  /** Like {@link #enable(Runnable)}, for an action that depends on the subject of a hit. */
  public <T> void enable(Class<T> subjectType, Predicate<T> onHit) {
    action = subject -> onHit.test(subjectType.cast(subject));
  }

  /** Like {@link #enable(Runnable)}, for the next hit only. */
  public void enableOnce(Runnable onHit) {
    AtomicBoolean due = new AtomicBoolean(true);
    enable(() -> {
      if (due.getAndSet(false)) {
        onHit.run();
      }
    });
  }

  public void disable() {
    action = null;
  }
}
