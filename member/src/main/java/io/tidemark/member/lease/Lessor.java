package io.tidemark.member.lease;

import com.google.protobuf.ByteString;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.CheckpointLeasesRequest.Checkpoint;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.api.peerpb.LeaseRenewRequest;
import io.tidemark.api.peerpb.LeaseRenewResponse;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.StepoutClock;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.readindex.NotLeaderException;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseChanges;
import io.tidemark.statemachine.lease.LeaseTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Renews and expires leases on the leader, like etcd's {@code lessor}.
 *
 * <p>A renewal changes only the {@link LeaseDeadlines} in memory, and is acknowledged once a quorum
 * has confirmed the leadership. Expiries and checkpoints go to the log, in entries that bypass the
 * proposer's queue. One is in flight at a time. A renewal is not acknowledged while the log has, or
 * may come to have, a command that would end its lease sooner than the TTL.
 *
 * <p>State is confined to the lease thread. The public methods may be called from any thread.
 */
public final class Lessor {
  /** The interval between checks for expired leases. */
  public static final long TICK_MILLIS = 100;

  /**
   * The time that a response has to reach its client. A lease expires this long after its deadline;
   * etcd takes up to 500 ms.
   */
  public static final long RESPONSE_MILLIS = 250;

  /** In a response, asks for the lease to be sent again. */
  static final long RETRY = -1;

  /** Limits the apply time of an entry to a few milliseconds. */
  private static final int MAX_CHECKPOINTS_PER_ENTRY = 1024;

  /** Each expiry deletes keys on the apply thread; this limits an entry to a few milliseconds. */
  private static final int MAX_EXPIRIES_PER_ENTRY = 128;

  /**
   * The average interval between entries. It rate-limits a mass expiry to a little over 10,000
   * leases per second, which leaves capacity for other work in the log and on the apply thread.
   */
  private static final long ENTRY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(11);

  /** After a pause of up to this length, entries are sent without delay to make up for it. */
  private static final long MAX_CATCH_UP_NANOS = 10 * ENTRY_INTERVAL_NANOS;

  /** A shorter pause never counts as a stall, which excludes the normal gap between two ticks. */
  private static final long MIN_STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(3 * TICK_MILLIS);

  /** The expiry queue is rebuilt when its stale IDs outnumber the live leases by this many. */
  private static final int MAX_STALE_IDS = 4096;

  /** A request beyond this many leases that await a quorum fails, and its sender retries. */
  private static final int MAX_PENDING_LEASES = 1 << 19;

  private static final long NOT_LEADER = -1;

  private final LeaderLog log;
  private final LeaseState state;
  private final LongSupplier nanoClock;
  private final Duration electionTimeout;
  private final BatchId incarnationId;
  private final LeaseExecutor executor;
  private final LeaseMetrics metrics;
  private final Semaphore pendingLeases = new Semaphore(MAX_PENDING_LEASES);
  private final AtomicBoolean wakeUpScheduled = new AtomicBoolean();
  private final AtomicBoolean rateLimitScheduled = new AtomicBoolean();

  /** Null unless this member is the leader. */
  private volatile @Nullable Leadership leadership;

  private volatile BiPredicate<Long, Lease> mayExpireCopied = (_, _) -> false;
  private long sequence;

  // The last term that this member has seen, when it first did, and how long the two before lasted.
  private long seenTerm = -1;
  private long seenTermNanos;
  private long previousTermNanos;
  private long earlierTermNanos;

  /**
   * Creates a lessor, which stays idle until a {@link #wakeUp} finds that this member is the
   * leader.
   *
   * @param nanoClock the monotonic clock against which TTLs are measured
   * @param incarnationId identifies this member and this run of its process in the lessor's
   *     entries; its sequence number is ignored, as lessor entries use negative ones
   * @param executor the thread to which the lessor is confined
   */
  Lessor(
      LeaderLog log,
      LeaseState state,
      LongSupplier nanoClock,
      Duration electionTimeout,
      BatchId incarnationId,
      LeaseExecutor executor,
      LeaseMetrics metrics) {
    this.log = log;
    this.state = state;
    this.nanoClock = nanoClock;
    this.electionTimeout = electionTimeout;
    this.incarnationId = incarnationId;
    this.executor = executor;
    this.metrics = metrics;
    this.seenTermNanos = nanoClock.getAsLong();
  }

  /**
   * Sets the test that a {@linkplain LeaseState#isCopied copied} lease must pass to expire. Until
   * then, no such lease does. The test runs on the lease thread, and must not block.
   */
  public void setExpiryTest(BiPredicate<Long, Lease> test) {
    mayExpireCopied = test;
  }

  /** Serves a request. The future has an empty response if this member is not the leader. */
  public CompletableFuture<LeaseRenewResponse> renew(LeaseRenewRequest request) {
    int permits = request.getIdsCount() + 1;
    if (!pendingLeases.tryAcquire(permits)) {
      return CompletableFuture.completedFuture(LeaseRenewResponse.getDefaultInstance());
    }
    return CompletableFuture.supplyAsync(this::currentLeadership, executor)
        .thenCompose(leader ->
            leader == null
                ? CompletableFuture.failedFuture(new NotLeaderException())
                : leader.serve(request))
        .exceptionally(notLeader -> LeaseRenewResponse.getDefaultInstance())
        .whenComplete((response, failure) -> pendingLeases.release(permits));
  }

  /**
   * Returns a time by which leases can be ordered as they will expire. Only the leader knows of
   * renewals; another member returns what it would grant after an election.
   */
  public long deadline(long id, Lease lease) {
    Leadership leader = leadership;
    return leader == null ? lease.remainingMillis() : leader.deadlines.deadline(id, lease);
  }

  /** Handles the leases that an entry has granted and ended. Called on the apply thread. */
  void onApplied(LeaseChanges changes, long index) {
    executor.execute(() -> {
      Leadership leader = leadership;
      if (leader != null) {
        leader.onApplied(changes, index);
      }
    });
  }

  /** Schedules a check for a change of leadership on the lease thread. */
  void wakeUp() {
    scheduleTick(wakeUpScheduled, 0);
  }

  private void scheduleTick(AtomicBoolean scheduled, long nanos) {
    if (scheduled.compareAndSet(false, true)) {
      executor.schedule(
          () -> {
            scheduled.set(false);
            tick();
          },
          nanos);
    }
  }

  /** Submits any work that is due. Called on the lease thread. */
  void tick() {
    Leadership leader = currentLeadership();
    if (leader != null) {
      leader.tick();
    }
  }

  private @Nullable Leadership currentLeadership() {
    long term = log.readyLeaderTerm();
    if (log.term() != seenTerm) {
      earlierTermNanos = seenTerm < 0 ? Long.MAX_VALUE : previousTermNanos;
      seenTerm = log.term();
      previousTermNanos = nanoClock.getAsLong() - seenTermNanos;
      seenTermNanos += previousTermNanos;
    }
    Leadership leader = leadership;
    if (term == NOT_LEADER) {
      leader = null;
    } else if (leader == null || leader.term != term || leader.standby != state.isStandby()) {
      // The promotion of a standby gives each lease its full TTL, as an election does.
      leader = new Leadership(term);
    }
    leadership = leader;
    return leader;
  }

  /** Returns the size of the leader's expiry queue. For tests; called on the lease thread. */
  long expiryQueueSize() {
    return Objects.requireNonNull(leadership).queue.size();
  }

  /** The commands of an entry. */
  private static final class Proposal {
    final List<Checkpoint> checkpoints = new ArrayList<>();
    final List<ExpireLeaseRequest> expiries = new ArrayList<>();

    /** The leases that it ends or shortens. */
    final Set<Long> endangered = new HashSet<>();

    boolean inFlight;

    boolean isFull() {
      return expiries.size() >= MAX_EXPIRIES_PER_ENTRY
          || checkpoints.size() >= MAX_CHECKPOINTS_PER_ENTRY;
    }
  }

  /** The state of one term in which this member is the leader. */
  private final class Leadership {
    final long term;
    final boolean standby = state.isStandby();
    final LeaseDeadlines deadlines;
    final LeaseExpiryQueue queue = new LeaseExpiryQueue();

    /** Renewed leases that still have a checkpoint. The next renewal adds one that did not fit. */
    private final Set<Long> checkpointsToRemove = new HashSet<>();

    /** Is repeated until it has been applied, because a failed attempt may be in the log. */
    private @Nullable Proposal pending;

    /** When the rate limit allows the next entry. */
    private long nextEntryNanos = nanoClock.getAsLong();

    /** Whether ticks are due. Otherwise a long gap between two ticks is not a stall. */
    private boolean ticking;

    private long lastTickNanos;
    private long noExpiryUntilNanos = nextEntryNanos;

    Leadership(long term) {
      this.term = term;
      this.deadlines =
          new LeaseDeadlines(
              nanoClock,
              electionTimeout.toMillis(),
              TimeUnit.NANOSECONDS.toMillis(previousTermNanos),
              TimeUnit.NANOSECONDS.toMillis(earlierTermNanos),
              state.leases().size(),
              log.appliedIndex());
      state.leases().forEach(this::scheduleCheck);
      startTicking();
    }

    private void startTicking() {
      if (!ticking) {
        ticking = true;
        lastTickNanos = nanoClock.getAsLong();
        executor.requestTick();
      }
    }

    /** A lease is renewed twice: it must survive the wait, and its TTL counts from the response. */
    CompletableFuture<LeaseRenewResponse> serve(LeaseRenewRequest request) {
      if (!request.getReadOnly() && !state.isFenced()) {
        request.getIdsList().forEach(this::renew);
        Failpoint.BEFORE_RENEW.hit();
      }
      return log.readIndex().thenApplyAsync(index -> respond(request, index), executor);
    }

    private LeaseRenewResponse respond(LeaseRenewRequest request, long readIndex) {
      LeaseRenewResponse.Builder response = LeaseRenewResponse.newBuilder();
      if (currentLeadership() != this || (state.isFenced() && !request.getReadOnly())) {
        return response.build();
      }
      response.setReadIndex(readIndex).setAppliedIndex(log.appliedIndex());
      for (long id : request.getIdsList()) {
        long millis = request.getReadOnly() ? timeToLive(id) : renew(id);
        response.addTtlMillis(millis);
        metrics.recordRenewals(millis > 0 && !request.getReadOnly() ? 1 : 0);
      }
      return response.build();
    }

    private long timeToLive(long id) {
      Lease lease = state.leases().find(id);
      if (lease != null && standby) {
        return lease.ttlMillis() - 1;
      }
      // Like etcd's, the time is below the TTL however soon it is read.
      return lease == null ? 0 : Math.max(1, deadlines.deadline(id, lease) - deadlines.now() - 1);
    }

    private long renew(long id) {
      Lease lease = state.leases().find(id);
      if (lease == null) {
        return 0;
      }
      deadlines.renew(id);
      if (lease.checkpointMillis() != Lease.NO_CHECKPOINT
          && checkpointsToRemove.size() < MAX_CHECKPOINTS_PER_ENTRY) {
        checkpointsToRemove.add(id);
      }
      if (lease.isShortened() || (pending != null && pending.endangered.contains(id))) {
        wakeUp();
        return RETRY;
      }
      return lease.ttlMillis();
    }

    void onApplied(LeaseChanges changes, long index) {
      changes.revoked().forEach(deadlines::remove);
      for (long id : changes.granted()) {
        Lease lease = state.leases().find(id);
        if (lease != null) {
          deadlines.renew(id);
          scheduleCheck(id, lease);
          startTicking();
        }
      }
      deadlines.onStarted(index);
    }

    private long expiresAt(long id, Lease lease) {
      return deadlines.deadline(id, lease, RESPONSE_MILLIS);
    }

    private void scheduleCheck(long id, Lease lease) {
      scheduleCheck(id, lease, deadlines.firstCheckpointAt(id, lease));
    }

    private void scheduleCheck(long id, Lease lease, long checkpointAt) {
      // A renewal can bring the deadline of an inherited lease forward.
      long ifRenewedNow = deadlines.now() + lease.ttlMillis() + RESPONSE_MILLIS;
      queue.add(Math.min(Math.min(expiresAt(id, lease), ifRenewedNow), checkpointAt), id);
    }

    void tick() {
      long nanos = nanoClock.getAsLong();
      long stallNanos = Math.max(electionTimeout.toNanos() / 2, MIN_STALL_NANOS);
      if (ticking && nanos - lastTickNanos > stallNanos) {
        // This process stalled, and so did incoming keep-alives. Let them arrive.
        noExpiryUntilNanos = nanos + stallNanos;
      }
      lastTickNanos = nanos;
      if (pending == null && nanos - nextEntryNanos < 0) {
        scheduleTick(rateLimitScheduled, nextEntryNanos - nanos);
      } else if (pending == null) {
        pending = collect(nanos);
      }
      if (pending != null && !pending.inFlight) {
        submit(pending);
      }
      ticking = pending != null || state.leases().size() > 0;
      if (ticking) {
        executor.requestTick();
      }
    }

    /** Returns the commands that are due, or null if there are none. */
    private @Nullable Proposal collect(long nanos) {
      LeaseTable leases = state.leases();
      if (queue.size() > 2L * leases.size() + MAX_STALE_IDS) {
        queue.clear(deadlines.now());
        leases.forEach(this::scheduleCheck);
      }
      Proposal proposal = new Proposal();
      for (long id : checkpointsToRemove) {
        Lease lease = leases.find(id);
        if (lease != null && lease.checkpointMillis() != Lease.NO_CHECKPOINT) {
          proposal.checkpoints.add(checkpoint(id, lease, Lease.NO_CHECKPOINT));
        }
      }
      checkpointsToRemove.clear();
      if (nanos - noExpiryUntilNanos >= 0 && !standby && !state.isExpiryBlocked()) {
        queue.drainDue(deadlines.now(), id -> check(id, leases.find(id), proposal));
      }
      if (proposal.checkpoints.isEmpty() && proposal.expiries.isEmpty()) {
        return null;
      }
      // A fixed rate, and not a fixed delay, so that late ticks do not lower the throughput.
      boolean onSchedule = nanos - nextEntryNanos < MAX_CATCH_UP_NANOS;
      nextEntryNanos = (onSchedule ? nextEntryNanos : nanos) + ENTRY_INTERVAL_NANOS;
      return proposal;
    }

    /** Adds what a lease needs now, and returns whether the proposal has room for more. */
    private boolean check(long id, @Nullable Lease lease, Proposal proposal) {
      long now = deadlines.now();
      if (lease == null) {
        return true;
      } else if (now >= expiresAt(id, lease)
          && state.isCopied(lease)
          && !mayExpireCopied.test(id, lease)) {
        queue.add(now + RESPONSE_MILLIS, id);
      } else if (now >= expiresAt(id, lease)) {
        proposal.expiries.add(
            ExpireLeaseRequest.newBuilder()
                .setTerm(term)
                .setId(id)
                .setGrantIndex(lease.grantIndex())
                .build());
        proposal.endangered.add(id);
      } else if (now >= deadlines.firstCheckpointAt(id, lease)) {
        long millis = deadlines.takeCheckpoint(id, lease);
        proposal.checkpoints.add(checkpoint(id, lease, millis));
        if (lease.withCheckpoint(millis).isShortened()) {
          proposal.endangered.add(id);
        }
        scheduleCheck(id, lease, deadlines.nextCheckpointAt(id, lease));
      } else {
        scheduleCheck(id, lease);
      }
      return !proposal.isFull();
    }

    private static Checkpoint checkpoint(long id, Lease lease, long millis) {
      return Checkpoint.newBuilder()
          .setId(id)
          .setGrantIndex(lease.grantIndex())
          .setMillis(millis)
          .build();
    }

    private void submit(Proposal proposal) {
      List<ByteString> commands = new ArrayList<>();
      if (!proposal.checkpoints.isEmpty()) {
        CheckpointLeasesRequest.Builder request =
            CheckpointLeasesRequest.newBuilder()
                .setTerm(term)
                .addAllCheckpoints(proposal.checkpoints);
        commands.add(Command.of(m -> m.setCheckpointLeases(request)).encode());
      }
      proposal.expiries.forEach(
          expiry -> commands.add(Command.of(m -> m.setExpireLease(expiry)).encode()));
      BatchId id = new BatchId(incarnationId.memberId(), incarnationId.incarnation(), --sequence);
      proposal.inFlight = true;
      Futures.logFailure(
          log.submit(EntryCodec.encode(id, StepoutClock.nowMillis(), commands))
              .thenAcceptAsync(result -> onSubmitResult(proposal, result), executor));
    }

    private void onSubmitResult(Proposal proposal, SubmitResult result) {
      proposal.inFlight = false;
      if (result != SubmitResult.APPLIED || leadership != this) {
        return;
      }
      pending = null;
      // An expiry is rejected once its entry has deleted too many keys, and under a CORRUPT alarm.
      for (ExpireLeaseRequest expiry : proposal.expiries) {
        Lease lease = state.leases().find(expiry.getId());
        if (lease != null) {
          scheduleCheck(expiry.getId(), lease);
        }
      }
      Lessor.this.tick();
    }
  }
}
