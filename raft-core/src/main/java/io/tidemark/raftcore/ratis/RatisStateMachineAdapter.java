package io.tidemark.raftcore.ratis;

import static com.google.common.base.Preconditions.checkState;

import com.google.protobuf.ByteString;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.CheckpointSource;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.RaftEventListener;
import io.tidemark.raftcore.ReplicatedStateMachine;
import io.tidemark.raftcore.ratis.configuration.ConfigurationEntries;
import io.tidemark.raftcore.ratis.log.LogRecovery;
import io.tidemark.raftcore.ratis.workaround.StateMachineUpdaterFix;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import io.tidemark.raftcore.snapshot.Snapshotter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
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
 * Adapts a {@link ReplicatedStateMachine} to Ratis's state machine interface.
 *
 * <p>Ratis imposes these rules:
 *
 * <ul>
 *   <li>The state machine must drive its own life cycle. The base class does not, and snapshot
 *       installation fails otherwise.
 *   <li>Entries between {@code pause} and {@code reinitialize} are covered by the incoming snapshot
 *       and must be skipped.
 *   <li>Entries at or below the store's applied index must be skipped.
 *   <li>A callback may throw only on a fatal error.
 * </ul>
 *
 * <p>Ratis calls the methods on several threads; each method names its thread.
 */
final class RatisStateMachineAdapter extends BaseStateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(RatisStateMachineAdapter.class);

  private static final CompletableFuture<Message> APPLIED =
      CompletableFuture.completedFuture(Message.EMPTY);

  private final CheckpointSource store;
  private final SnapshotStorage storage;
  private final Path stagingDir;
  private final Snapshotter snapshotter;
  private final long retainedLogBytes;
  private final Map<Long, AtomicBoolean> appendAttempts = new ConcurrentHashMap<>();
  private final AtomicInteger pauseCount = new AtomicInteger();
  private volatile boolean stopping = true;

  /** Null until the node starts. Ratis applies no entry and reports no event before that. */
  private volatile @Nullable Application application;

  private record Application(ReplicatedStateMachine stateMachine, RaftEventListener events) {}

  /** The application's configuration. Changes before the applied index does. */
  private volatile ConfState appliedConfState = ConfState.NONE;

  private volatile Consumer<LogEntryProto> beforeConfiguration = entry -> {};

  private volatile Runnable beforeUnexpectedClose = () -> {};

  private volatile Runnable beforeLeaderChange = () -> {};

  private volatile Runnable beforeFlush = () -> {};

  private volatile LongConsumer beforeTruncate = firstIndex -> {};

  /** Confined to the apply thread. */
  private boolean threadNamed;

  RatisStateMachineAdapter(
      CheckpointSource store,
      SnapshotStorage storage,
      Path stagingDir,
      Snapshotter snapshotter,
      long retainedLogBytes) {
    this.store = store;
    this.storage = storage;
    this.stagingDir = stagingDir;
    this.snapshotter = snapshotter;
    this.retainedLogBytes = retainedLogBytes;
  }

  /** Registers the application. Must be called before Ratis starts. */
  void register(ReplicatedStateMachine stateMachine, RaftEventListener events) {
    application = new Application(stateMachine, events);
    stopping = false;
  }

  /** Returns the configuration as of the last applied entry. Thread-safe. */
  ConfState appliedConfState() {
    return appliedConfState;
  }

  private ReplicatedStateMachine stateMachine() {
    return Objects.requireNonNull(application).stateMachine();
  }

  RaftEventListener events() {
    return Objects.requireNonNull(application).events();
  }

  /**
   * Returns a flag that is set just before the entry that will be submitted under this call ID is
   * appended. A failure before that is a definite rejection; afterwards, the outcome is unknown.
   */
  AtomicBoolean registerAttempt(long callId) {
    AtomicBoolean appended = new AtomicBoolean();
    appendAttempts.put(callId, appended);
    return appended;
  }

  void unregisterAttempt(long callId) {
    appendAttempts.remove(callId);
  }

  /** Sets the action that the log worker runs before each flush, while a segment is open. */
  void beforeEachFlush(Runnable action) {
    beforeFlush = action;
  }

  /**
   * Sets the action that runs before each log truncation. It receives the first index to be
   * removed.
   */
  void beforeEachTruncate(LongConsumer action) {
    beforeTruncate = action;
  }

  /** Sets the action that runs before this member sends or accepts the first entry of a term. */
  void beforeEachLeaderChange(Runnable action) {
    beforeLeaderChange = action;
  }

  /** Sets the action that the apply thread runs before it applies a configuration entry. */
  void beforeEachConfiguration(Consumer<LogEntryProto> action) {
    beforeConfiguration = action;
  }

  /**
   * Marks the shutdown as intended, so that Ratis closing is no longer reported as a fatal error.
   */
  void expectClose() {
    stopping = true;
  }

  /**
   * Publishes a snapshot of the store and recovers the log files. Called on Ratis's startup thread;
   * Ratis then opens the log and replays it from the latest snapshot.
   */
  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage)
      throws IOException {
    super.initialize(server, group, raftStorage);
    storage.init(raftStorage);
    storage.publishAtStart(store, stagingDir);
    LogPosition position = store.applied();
    LogRecovery.recover(raftStorage, position.index(), retainedLogBytes);
    loadConfState(position.index());
    setLastAppliedTermIndex(TermIndex.valueOf(position.term(), position.index()));
    transitionToRunning();
  }

  @Override
  public SnapshotStorage getStateMachineStorage() {
    return storage;
  }

  /**
   * Attaches the flag of {@link #registerAttempt}, if any, to the transaction. Called on the
   * submitting thread.
   */
  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    return TransactionContext.newBuilder()
        .setStateMachine(this)
        .setClientRequest(request)
        .setStateMachineContext(appendAttempts.get(request.getCallId()))
        .build();
  }

  /**
   * Returns a transaction that names an entry of another member, without its data. Ratis keeps the
   * transaction until the entry is applied, and thus forever if a snapshot replaces the entry.
   * Called on the appending thread, or on the apply thread during a replay.
   */
  @Override
  public TransactionContext startTransaction(LogEntryProto entry, RaftPeerRole role) {
    return super.startTransaction(
        entry.toBuilder()
            .setStateMachineLogEntry(StateMachineLogEntryProto.getDefaultInstance())
            .build(),
        role);
  }

  /**
   * Records that the entry is about to be appended. Called on the submitting thread, under the log
   * lock, in log order. Must not throw, or the request would count against Ratis's limit on pending
   * requests forever.
   */
  @Override
  public TransactionContext preAppendTransaction(TransactionContext transaction) {
    if (transaction.getStateMachineContext() instanceof AtomicBoolean appended) {
      appended.set(true);
      Failpoint.BEFORE_LEADER_APPEND.hit();
    }
    return transaction;
  }

  /** Applies a committed entry to the store. Called on the apply thread. */
  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    nameThread();
    LogEntryProto entry = transaction.getLogEntry();
    long index = entry.getIndex();
    if (isPaused() || index <= getLastAppliedTermIndex().getIndex()) {
      return APPLIED;
    }
    try {
      LogEntryProto complete = transaction.getClientRequest() == null ? readLog(index) : entry;
      if (complete == null) {
        return APPLIED;
      }
      applyCommand(complete, complete.getStateMachineLogEntry().getLogData());
      setLastAppliedTermIndex(TermIndex.valueOf(entry.getTerm(), index));
    } catch (RuntimeException | Error e) {
      events().onFatalError("applying entry " + index, e);
      throw e;
    }
    return APPLIED;
  }

  private void applyCommand(LogEntryProto entry, ByteString command) {
    Failpoint.BEFORE_APPLY_ENTRY.hit();
    stateMachine().apply(entry.getTerm(), entry.getIndex(), command);
    snapshotter.onApplied(command.size());
  }

  /** Returns a committed entry, or null if a snapshot that is being installed has replaced it. */
  private @Nullable LogEntryProto readLog(long index) {
    try {
      LogEntryProto entry = StateMachineUpdaterFix.readEntry(division(), index);
      return isPaused() ? null : Objects.requireNonNull(entry);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private RaftServer.Division division() throws IOException {
    return getServer().join().getDivision(getGroupId());
  }

  /**
   * Applies a configuration entry, which never reaches {@link #applyTransaction}. Called on the
   * apply thread.
   */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    nameThread();
    if (isPaused() || index <= getLastAppliedTermIndex().getIndex()) {
      return;
    }
    try {
      LogEntryProto entry = readLog(index);
      if (entry == null) {
        return;
      }
      if (entry.hasConfigurationEntry()) {
        beforeConfiguration.accept(entry);
      }
      ByteString command = ConfigurationEntries.command(entry);
      if (command.isEmpty()) {
        stateMachine().advance(term, index);
      } else {
        applyCommand(entry, command);
      }
      loadConfState(index);
      checkState(
          !entry.hasConfigurationEntry()
              || ConfigurationEntries.confState(entry).equals(appliedConfState),
          "the members in the store differ from those in the log; save a copy of this member's"
              + " data directory, remove the member and add it again with an empty one");
      setLastAppliedTermIndex(TermIndex.valueOf(term, index));

      events().onLeadershipChanged(); // a leader accepts requests once its first entry is committed
    } catch (RuntimeException | Error e) {
      events().onFatalError("applying configuration entry " + index, e);
      throw e;
    }
  }

  private void loadConfState(long index) {
    ConfState conf = stateMachine().confState();
    if (!conf.equals(appliedConfState)) {
      appliedConfState = conf;
      LOG.atInfo()
          .addKeyValue("index", index)
          .log(
              "{} switched to configuration voters=({}) learners=({})",
              getId(),
              hex(conf.voters()),
              hex(conf.learners()));
    }
  }

  private static String hex(Set<Long> ids) {
    return ids.stream().map(Long::toHexString).sorted().collect(Collectors.joining(" "));
  }

  /**
   * Pauses the state machine before Ratis installs a received snapshot, and fsyncs the snapshot,
   * because the next start relies on any snapshot that it finds. Called on a gRPC thread under
   * Ratis's server lock, so it must not wait for the apply thread.
   */
  @Override
  public void pause() {
    try {
      if (StateMachineUpdaterFix.isReloading(division())) {
        throw new IOException("the previous snapshot is still being loaded");
      }
      storage.fsyncReceived();
    } catch (IOException e) {
      throw new UncheckedIOException(e); // fails the transfer; the sender retries
    }
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
    pauseCount.incrementAndGet();
    snapshotter.pause();
  }

  /**
   * Returns how often Ratis has paused the state machine, once per received snapshot. Thread-safe.
   */
  int pauseCount() {
    return pauseCount.get();
  }

  private boolean isPaused() {
    return getLifeCycleState().isPausingOrPaused();
  }

  /**
   * Restores the store from the snapshot that Ratis has installed in the snapshot directory. Called
   * on the apply thread.
   */
  @Override
  public void reinitialize() throws IOException {
    try {
      Failpoint.BEFORE_OPEN_SNAPSHOT.hit();
      SnapshotFiles.SnapshotDir snapshot = storage.loadInstalled();
      stateMachine().restore(snapshot.directory(), snapshot.position().index());
      loadConfState(snapshot.position().index());
      LogPosition position = store.applied();
      setLastAppliedTermIndex(TermIndex.valueOf(position.term(), position.index()));

      transitionToRunning();
    } catch (IOException | RuntimeException | Error e) {
      events().onFatalError("installing a snapshot", e);
      throw e;
    }
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
    beforeLeaderChange.run();
    events().onLeadershipChanged();
  }

  @Override
  public void notifyLeaderReady() {
    events().onLeadershipChanged();
  }

  /** Does not fail the pending entries: the next leader may still commit them. */
  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    events().onLeadershipChanged();
  }

  /**
   * Called on the log worker before it flushes the log. Entries have no state machine data outside
   * the log, so there is nothing else to flush.
   */
  @Override
  public CompletableFuture<Void> flush(long index) {
    beforeFlush.run();
    return super.flush(index);
  }

  /**
   * Called on the appending thread, under the log lock, before the truncation is queued for the log
   * worker.
   */
  @Override
  public CompletableFuture<Void> truncate(long firstIndex) {
    beforeTruncate.accept(firstIndex);
    return super.truncate(firstIndex);
  }

  /** Sets an action that may report why Ratis has closed the division. Thread-safe. */
  void beforeUnexpectedClose(Runnable action) {
    beforeUnexpectedClose = action;
  }

  /**
   * Reports a log write failure as fatal. Ratis would keep running and failing, possibly as the
   * leader. Called on the log worker.
   */
  @Override
  public void notifyLogFailed(Throwable cause, LogEntryProto failedEntry) {
    failUnlessStopping("writing the log", cause);
  }

  /** Reports a fatal error of work that also fails when the member closes. Thread-safe. */
  void failUnlessStopping(String operation, Throwable cause) {
    if (!stopping) {
      events().onFatalError(operation, cause);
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
   * Gives the apply thread a recognizable name. The OS shows only 15 characters, which are the
   * member ID for all Ratis threads, and only a thread itself can change its OS-level name.
   */
  private void nameThread() {
    if (!threadNamed) {
      threadNamed = true;
      Thread.currentThread().setName("tidemark-apply-" + getId());
    }
  }

  private void reportIfUnexpectedClose() {
    if (!stopping) {
      beforeUnexpectedClose.run();
      events().onGroupClosed();
    }
  }

  private void transitionToRunning() {
    snapshotter.resume();
    getLifeCycle().transition(LifeCycle.State.STARTING);
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }
}
