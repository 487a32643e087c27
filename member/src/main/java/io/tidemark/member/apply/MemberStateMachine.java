package io.tidemark.member.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.common.concurrent.StepoutClock;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.ReplicatedStateMachine;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.watch.WatchableStore;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies each committed entry to this member's MVCC store, and then notifies this member's
 * watchable store. Every member does so for itself, so each one serves watches from its own data.
 *
 * <p>Ratis calls it on the apply thread. Compare etcd's {@code applyAll}.
 */
public final class MemberStateMachine implements ReplicatedStateMachine {
  /** Well within what the state machine evens out. Another time costs a copy of the entry. */
  private static final long MAX_TIME_ERROR_MILLIS = 250;

  private static final Logger LOG = LoggerFactory.getLogger(MemberStateMachine.class);

  private final LocalReplica store;
  private final List<Member> initialMembers;
  private final WatchedHistory watched;
  private final WatchableStore watchableStore;
  private final List<ApplyListener> listeners;

  /**
   * Creates the state machine.
   *
   * @param initialMembers the configuration of an empty store; empty unless this member bootstraps
   *     a new cluster
   * @param listeners are notified in this order, after the watchable store
   */
  public MemberStateMachine(
      LocalReplica store,
      List<Member> initialMembers,
      WatchedHistory watched,
      WatchableStore watchableStore,
      List<ApplyListener> listeners) {
    this.store = store;
    this.initialMembers = List.copyOf(initialMembers);
    this.watched = watched;
    this.watchableStore = watchableStore;
    this.listeners = List.copyOf(listeners);
  }

  @Override
  public void apply(long term, long index, ByteString bytes) {
    store.watchdog().run(store.store()::deletionProgress, () -> applyAndNotify(term, index, bytes));
  }

  private void applyAndNotify(long term, long index, ByteString bytes) {
    long startNanos = System.nanoTime();
    long revisionBefore = store.revision();
    AppliedEntry entry = store.apply(term, index, bytes);
    Failpoint.AFTER_APPLY_ENTRY.hit();
    long endNanos = System.nanoTime();

    notifyWatchers(entry, revisionBefore);
    for (ApplyListener listener : listeners) {
      listener.onApplied(entry, index, bytes, startNanos, endNanos);
    }
  }

  private void notifyWatchers(AppliedEntry entry, long revisionBefore) {
    if (watched.isHeld()) {
      if (watched.update()) {
        watchableStore.restore(); // a standby has loaded a snapshot of its source
      }
      return;
    }
    if (store.revision() > revisionBefore + entry.batches().size()) {
      // A restore or a forced promotion has skipped revisions, and notify needs consecutive ones.
      watchableStore.restore();
      LOG.atInfo().addKeyValue("revision", entry.compactRevision()).log("bumped the revision");
    } else if (!entry.batches().isEmpty()) {
      watchableStore.notify(entry.batches());
    }
    var unused = watched.update();
  }

  @Override
  public void advance(long term, long index) {
    store.watchdog().run(() -> 0, () -> store.advance(term, index));
    listeners.forEach(listener -> listener.onAdvanced(index));
  }

  @Override
  public ConfState confState() {
    return LocalReplica.confState(store.applied().index() < 0 ? initialMembers : store.members());
  }

  /** Replaces the store, and moves every synced watcher back to unsynced. */
  @Override
  public void restore(Path checkpoint, long index) {
    // Copying and loading a store takes any time, but uses the processor unless the disk stalls.
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long thread = Thread.currentThread().threadId();
    if (store.isStandby()) {
      watched.hold(); // the snapshot may be from the middle of a load
    }
    store
        .watchdog()
        .run(() -> threads.getThreadCpuTime(thread), () -> store.restore(checkpoint, index));
    Failpoint.AFTER_APPLY_SNAPSHOT.hit();

    var unused = watched.update();
    watchableStore.restore();
    LOG.atInfo()
        .addKeyValue("watchers", watchableStore.stats().watchers())
        .log("resuming watchers on the restored store");
    listeners.forEach(listener -> listener.onRestored(store.applied().index()));
  }

  @Override
  public boolean accepts(ByteString entry) {
    return ForwardedEntryValidator.accepts(entry);
  }

  /**
   * An entry that was delayed or sent again would otherwise have an earlier time than those before
   * it, which makes the times in between ambiguous.
   */
  @Override
  public ByteString beforeAppend(ByteString entry) {
    long proposed = EntryCodec.peekTimeMillis(entry);
    long now = StepoutClock.nowMillis();
    return proposed == 0 || Math.abs(now - proposed) <= MAX_TIME_ERROR_MILLIS
        ? entry
        : EntryCodec.withTime(entry, now);
  }
}
