package io.tidemark.raftcore.ratis;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.raftcore.apply.ApplyListener;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.failpoint.Failpoint;
import io.tidemark.raftcore.ratis.log.LogRecovery;
import io.tidemark.raftcore.ratis.log.RaftEventListener;
import io.tidemark.raftcore.ratis.rpc.ShadedByteStrings;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import io.tidemark.statemachine.AppliedEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis's state machine over a {@link LocalReplica}.
 *
 * <p>The rules of Ratis that it keeps: it drives its own life cycle (the base class doesn't, and
 * installing a snapshot fails without); between {@code pause} and {@code reinitialize} entries are
 * inside the snapshot and passed over; an entry at or below the store's position is passed over;
 * nothing throws but a fault. Each method names its thread.
 */
final class TidemarkStateMachine extends BaseStateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(TidemarkStateMachine.class);

  private static final CompletableFuture<Message> APPLIED =
      CompletableFuture.completedFuture(Message.EMPTY);

  private final LocalReplica replica;
  private final SnapshotStorage storage;
  private final Path stagingDir;
  private final ApplyListener listener;
  private final RaftEventListener events;
  private final long retainedLogBytes;
  private final Map<Long, AppendAttempt> appendAttempts = new ConcurrentHashMap<>();
  private final AtomicInteger pauseCount = new AtomicInteger();
  private volatile boolean stopping;
  private final AtomicReference<String> loggedConfiguration = new AtomicReference<>("");

  /** Writes the log; null until it has flushed something. */
  private volatile @Nullable Thread logWorker;

  private volatile Runnable beforeFlush = () -> {};
  private volatile Runnable fsyncMetadata = () -> {};
  private volatile LongConsumer beforeTruncate = firstIndex -> {};

  /** Thread: apply. */
  private boolean threadNamed;

  TidemarkStateMachine(
      LocalReplica replica,
      SnapshotStorage storage,
      Path stagingDir,
      ApplyListener listener,
      RaftEventListener events,
      long retainedLogBytes) {
    this.replica = replica;
    this.storage = storage;
    this.stagingDir = stagingDir;
    this.listener = listener;
    this.events = events;
    this.retainedLogBytes = retainedLogBytes;
  }

  /** Announces an entry that will be submitted under this call id. */
  AppendAttempt registerAttempt(long callId) {
    AppendAttempt attempt = new AppendAttempt();
    appendAttempts.put(callId, attempt);
    return attempt;
  }

  /** Ends {@link #registerAttempt}. */
  void unregisterAttempt(long callId) {
    appendAttempts.remove(callId);
  }

  /** Has the log worker run this from now on, while a segment is open. */
  void beforeEachFlush(Runnable action) {
    beforeFlush = action;
  }

  /** Tells from now on of each cut of the log, by the first entry that it takes. */
  void beforeEachTruncate(LongConsumer action) {
    beforeTruncate = action;
  }

  /**
   * Sets what makes Ratis's term, vote and configuration durable. It runs before the member sends
   * or takes the first entry of a term, and before a configuration counts as applied.
   */
  void beforeEachLeaderChange(Runnable action) {
    fsyncMetadata = action;
  }

  /** From now on Ratis's closing is wanted. */
  void expectClose() {
    stopping = true;
  }

  /** Thread: Ratis's start. The log opens after this and starts at the latest snapshot. */
  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage)
      throws IOException {
    super.initialize(server, group, raftStorage);
    storage.init(raftStorage);
    storage.publishAtStart(replica, stagingDir);
    AppliedPosition position = replica.applied();
    LogRecovery.recover(raftStorage, position.index(), retainedLogBytes);
    setLastAppliedTermIndex(TermIndex.valueOf(position.term(), position.index()));
    transitionToRunning();
  }

  @Override
  public SnapshotStorage getStateMachineStorage() {
    return storage;
  }

  /** Thread: submitting. */
  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    return TransactionContext.newBuilder()
        .setStateMachine(this)
        .setClientRequest(request)
        .setStateMachineContext(appendAttempts.get(request.getCallId()))
        .build();
  }

  /**
   * Thread: submitting, under the log lock, in log order. Never throws: that would leak a permit.
   */
  @Override
  public TransactionContext preAppendTransaction(TransactionContext transaction) {
    if (transaction.getStateMachineContext() instanceof AppendAttempt attempt) {
      attempt.markAppended();
      Failpoint.BEFORE_LEADER_APPEND.hit();
    }
    return transaction;
  }

  /** Thread: apply. */
  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    nameThread();
    LogEntryProto entry = transaction.getLogEntry();
    long index = entry.getIndex();
    if (isPaused() || index <= getLastAppliedTermIndex().getIndex()) {
      return APPLIED;
    }
    try {
      ByteString bytes = ShadedByteStrings.fromRatis(entry.getStateMachineLogEntry().getLogData());
      Failpoint.BEFORE_APPLY_ENTRY.hit();
      long startNanos = System.nanoTime();
      AppliedEntry applied = replica.apply(entry.getTerm(), index, bytes);
      Failpoint.AFTER_APPLY_ENTRY.hit();
      setLastAppliedTermIndex(TermIndex.valueOf(entry.getTerm(), index));
      listener.onApplied(applied, index, bytes, startNanos);
    } catch (RuntimeException | Error e) {
      events.onFatalError("applying entry " + index, e);
      throw e;
    }
    return APPLIED;
  }

  /** Thread: apply. Entries of Ratis's own, which never reach {@link #applyTransaction}. */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    nameThread();
    if (isPaused() || index <= getLastAppliedTermIndex().getIndex()) {
      return;
    }
    try {
      // Ratis has just renamed its configuration file, which must be as durable as the store.
      fsyncMetadata.run();
      replica.advance(term, index);
      setLastAppliedTermIndex(TermIndex.valueOf(term, index));
      listener.onAdvanced(index);
    } catch (RuntimeException | Error e) {
      events.onFatalError("passing entry " + index, e);
      throw e;
    }
  }

  /** Thread: gRPC, under Ratis's lock, so no waiting for the apply thread here. */
  @Override
  public void pause() {
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
    pauseCount.incrementAndGet();
  }

  /** How often it was paused so far, each time for a snapshot that came. Any thread. */
  int pauseCount() {
    return pauseCount.get();
  }

  private boolean isPaused() {
    return getLifeCycleState().isPausingOrPaused();
  }

  /** Thread: apply. A snapshot was installed: its files stand in the snapshot directory. */
  @Override
  public void reinitialize() throws IOException {
    try {
      Failpoint.BEFORE_OPEN_SNAPSHOT.hit();
      SnapshotStorage.InstalledSnapshot snapshot = storage.loadInstalled();
      replica.restore(snapshot.directory());
      AppliedPosition position = replica.applied();
      if (position.index() < snapshot.index()) {
        throw new IllegalStateException(
            "snapshot " + snapshot + " holds only " + position + ": refusing it");
      }
      setLastAppliedTermIndex(TermIndex.valueOf(position.term(), position.index()));
      Failpoint.AFTER_APPLY_SNAPSHOT.hit();
      listener.onRestored(position.index());
      transitionToRunning();
    } catch (IOException | RuntimeException | Error e) {
      events.onFatalError("bringing in a snapshot", e);
      throw e;
    }
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
    fsyncMetadata.run();
    events.onLeadershipChanged();
  }

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    // Ratis reports it again with each new leader and each chunk of a snapshot.
    String members =
        "voters=(%s) learners=(%s)"
            .formatted(ids(configuration.getPeersList()), ids(configuration.getListenersList()));
    boolean joint = configuration.getOldPeersCount() > 0;
    if (!joint && !members.equals(loggedConfiguration.getAndSet(members))) {
      LOG.atInfo()
          .addKeyValue("index", index)
          .log("{} switched to configuration {}", getId(), members);
    }
  }

  private static String ids(List<RaftPeerProto> peers) {
    return peers.stream()
        .map(peer -> peer.getId().toStringUtf8())
        .sorted()
        .collect(Collectors.joining(" "));
  }

  @Override
  public void notifyLeaderReady() {
    events.onLeadershipChanged();
  }

  /** The fate of the pending entries is unknown, not failed: nothing to tell anybody here. */
  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    events.onLeadershipChanged();
  }

  /** Thread: log worker. All is in the log, so there is nothing else to flush. */
  @Override
  public CompletableFuture<Void> flush(long index) {
    logWorker = Thread.currentThread();
    beforeFlush.run();
    return super.flush(index);
  }

  /** Thread: appending, under the log lock, before the log's worker gets the cut. */
  @Override
  public CompletableFuture<Void> truncate(long firstIndex) {
    beforeTruncate.accept(firstIndex);
    return super.truncate(firstIndex);
  }

  /**
   * The thread that writes this member's log, if it ever wrote. Its name won't do to find it:
   * members in one JVM may have the same ids. Any thread.
   */
  @Nullable Thread logWorker() {
    return logWorker;
  }

  /** Thread: log worker. Ratis would go on failing, possibly as the leader. */
  @Override
  public void notifyLogFailed(Throwable cause, LogEntryProto failedEntry) {
    if (!stopping) {
      events.onFatalError("writing the log", cause);
    }
  }

  @Override
  public void notifyServerShutdown(RoleInfoProto role, boolean allServers) {
    reportIfUnexpectedClose();
  }

  @Override
  public void close() {
    reportIfUnexpectedClose();
    appendAttempts.clear();
  }

  /**
   * The system shows 15 letters, which for all threads of Ratis's are the member's id. Only a
   * thread itself can tell it another name.
   */
  private void nameThread() {
    if (!threadNamed) {
      threadNamed = true;
      Thread.currentThread().setName("tidemark-apply-" + getId());
    }
  }

  private void reportIfUnexpectedClose() {
    if (!stopping) {
      events.onGroupClosed();
    }
  }

  private void transitionToRunning() {
    getLifeCycle().transition(LifeCycle.State.STARTING);
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }
}
