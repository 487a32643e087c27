package io.tidemark.member.lease;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.peerpb.LeaseRenewRequest;
import io.tidemark.api.peerpb.LeaseRenewResponse;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.EntryApplier;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseTable;
import io.tidemark.statemachine.standby.Standby;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Runs a {@link Lessor} against a real state machine, with a fake log and a fake clock that the
 * test controls.
 */
final class LessorHarness implements LeaderLog, LeaseExecutor, LeaseState, AutoCloseable {
  boolean fenced;
  boolean copied;
  static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  final Deque<SubmittedEntry> submitted = new ArrayDeque<>();

  /** The ReadIndex rounds that wait while {@link #hasQuorum} is false. */
  private final List<CompletableFuture<Long>> rounds = new ArrayList<>();

  final MetricRegistry registry = new MetricRegistry();
  final LeaseMetrics metrics = new LeaseMetrics(registry);
  final Lessor lessor;
  final EntryApplier stateMachine;
  private final MvccStore store;
  private final Deque<Runnable> tasks = new ArrayDeque<>();
  private final List<DelayedTask> delayed = new ArrayList<>();
  private long nanos = 1_000_000_000L;
  private boolean tickRequested;
  private boolean hasQuorum = true;
  private long term = -1;
  private long lastTerm;
  private long index = -1;

  LessorHarness(Path directory) {
    this(directory, ELECTION_TIMEOUT);
  }

  LessorHarness(Path directory, Duration electionTimeout) {
    store = MvccStore.open(directory, MvccLimits.defaults());
    stateMachine = new EntryApplier(store, new InitialCluster(1, List.of()), new AuthStore());
    lessor =
        new Lessor(this, this, () -> nanos, electionTimeout, new BatchId(7, 8, 0), this, metrics);
  }

  /** An entry that the lessor has submitted. */
  record SubmittedEntry(ByteString entry, long term, CompletableFuture<SubmitResult> result) {
    List<Command> commands() {
      return EntryCodec.decode(entry).commands();
    }

    List<ExpireLeaseRequest> expiries() {
      return commands().stream()
          .map(Command::toMessage)
          .filter(InternalRaftRequest::hasExpireLease)
          .map(InternalRaftRequest::getExpireLease)
          .toList();
    }
  }

  private record DelayedTask(long at, Runnable task) {}

  /** Makes this member the leader of the given term, or a follower if the term is -1. */
  void setLeaderTerm(long newTerm) {
    term = newTerm;
    lastTerm = Math.max(lastTerm, newTerm);
    lessor.wakeUp();
    runTasks();
  }

  /** Advances the clock with regular ticks, as on a member that does not stall. */
  void advanceTicking(long millis) {
    for (long left = millis; left > 0; left -= Lessor.TICK_MILLIS) {
      stall(Math.min(left, Lessor.TICK_MILLIS));
    }
  }

  /**
   * Advances the clock in one jump, as in a process pause, and then ticks if the lessor has asked
   * for it.
   */
  void stall(long millis) {
    advanceClock(millis);
    if (tickRequested) {
      tickRequested = false;
      tasks.add(lessor::tick);
    }
    runTasks();
  }

  /** Advances the clock and runs due tasks, without a tick. */
  void advanceWithoutTick(long millis) {
    advanceClock(millis);
    runTasks();
  }

  private void advanceClock(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    List<DelayedTask> due = delayed.stream().filter(d -> d.at <= nanos).toList();
    delayed.removeAll(due);
    due.forEach(d -> tasks.add(d.task));
  }

  /** Commits submitted entries until the lessor submits no more. */
  void commitAll() {
    runTasks();
    while (!submitted.isEmpty()) {
      commit(submitted.remove());
    }
  }

  /** Advances the clock with regular ticks and commits every submitted entry. */
  void advanceCommitting(long millis) {
    for (long left = millis; left > 0; left -= Lessor.TICK_MILLIS) {
      stall(Math.min(left, Lessor.TICK_MILLIS));
      commitAll();
    }
  }

  /** Applies a submitted entry and reports it as applied to the lessor. */
  List<CommandResult> commit(SubmittedEntry entry) {
    List<CommandResult> outcomes = apply(entry.entry);
    entry.result.complete(SubmitResult.APPLIED);
    runTasks();
    return outcomes;
  }

  /** Applies an entry from any source, possibly from another leader's term. */
  List<CommandResult> apply(ByteString entry) {
    AppliedEntry applied = stateMachine.apply(Math.max(term, 0), ++index, entry);
    metrics.record(applied.leases(), stateMachine.leases());
    lessor.onApplied(applied.leases(), index);
    runTasks();
    return applied.results();
  }

  List<CommandResult> apply(Command... commands) {
    return apply(
        EntryCodec.encode(
            new BatchId(1, 1, index + 1),
            List.of(commands).stream().map(Command::encode).toList()));
  }

  /** Sends one request. The future has the remaining times, or none if the attempt has failed. */
  CompletableFuture<List<Long>> renew(Long... ids) {
    return send(LeaseRenewRequest.newBuilder().addAllIds(List.of(ids)));
  }

  /** Returns the remaining time, which is reported 1 ms short. */
  long timeToLive(long id) {
    return send(LeaseRenewRequest.newBuilder().addIds(id).setReadOnly(true)).join().get(0) + 1;
  }

  private CompletableFuture<List<Long>> send(LeaseRenewRequest.Builder request) {
    CompletableFuture<LeaseRenewResponse> response = lessor.renew(request.build());
    runTasks();
    return response.thenApply(LeaseRenewResponse::getTtlMillisList);
  }

  void setQuorum(boolean responds) {
    hasQuorum = responds;
    if (responds) {
      rounds.forEach(round -> round.complete(index));
      rounds.clear();
      runTasks();
    }
  }

  /** Starts the next term, in which this member is the leader again. */
  void elect() {
    setLeaderTerm(-1);
    setLeaderTerm(lastTerm + 1);
  }

  void revoke(long id) {
    apply(Command.of(m -> m.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build())));
  }

  void grant(long id, long ttl) {
    apply(
        Command.of(
            m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build())));
  }

  /** Puts {@code keys} keys attached to a lease, in one entry. */
  void put(String prefix, int keys, long lease) {
    Command[] puts = new Command[keys];
    for (int key = 0; key < keys; key++) {
      puts[key] =
          Command.put(
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8(prefix + key))
                  .setLease(lease)
                  .build());
    }
    apply(puts);
  }

  /** Returns the fake clock's time in milliseconds. */
  long millis() {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  boolean leaseExists(long id) {
    return stateMachine.leases().find(id) != null;
  }

  void runTasks() {
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
  }

  @Override
  public LeaseTable leases() {
    return stateMachine.leases();
  }

  @Override
  public boolean isExpiryBlocked() {
    return stateMachine.alarms().isActive(AlarmType.CORRUPT);
  }

  @Override
  public boolean isFenced() {
    return fenced;
  }

  @Override
  public boolean isCopied(Lease lease) {
    return copied;
  }

  @Override
  public boolean isStandby() {
    return stateMachine.standby() instanceof Standby.Active;
  }

  /** Activates or deactivates an alarm. */
  void alarm(AlarmType type, AlarmAction action) {
    apply(
        Command.of(m ->
            m.setAlarm(
                AlarmRequest.newBuilder()
                    .setAction(action)
                    .setMemberID(1)
                    .setAlarm(type)
                    .build())));
  }

  @Override
  public long term() {
    return lastTerm;
  }

  @Override
  public long appliedIndex() {
    return index;
  }

  @Override
  public CompletableFuture<Long> readIndex() {
    if (hasQuorum) {
      return CompletableFuture.completedFuture(index);
    }
    CompletableFuture<Long> round = new CompletableFuture<>();
    rounds.add(round);
    return round;
  }

  @Override
  public void requestTick() {
    tickRequested = true;
  }

  @Override
  public long readyLeaderTerm() {
    return term;
  }

  @Override
  public CompletableFuture<SubmitResult> submit(ByteString entry) {
    SubmittedEntry submission = new SubmittedEntry(entry, term, new CompletableFuture<>());
    submitted.add(submission);
    return submission.result;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  @Override
  public void schedule(Runnable task, long delayNanos) {
    if (delayNanos == 0) {
      tasks.add(task);
    } else {
      delayed.add(new DelayedTask(nanos + delayNanos, task));
    }
  }

  @Override
  public void close() {
    store.close();
  }
}
