package io.tidemark.member.lease;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.StepoutClock;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.AppliedEntry;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseExpiry;
import io.tidemark.statemachine.lease.LeaseRenewals;
import io.tidemark.statemachine.lease.LeaseRenewals.Renewal;
import io.tidemark.statemachine.lease.LeaseTable;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Drives lease renewal and lease expiry on the leader, like etcd's {@code lessor}. Appends
 * renewals, lease clock checkpoints and expiries to the log in dedicated entries that bypass the
 * proposer's queue.
 *
 * <p>At most one entry is in flight. A renewal is proposed immediately if there is none, and
 * otherwise joins the next entry, so commit latency bounds the entry rate. An expiry is therefore
 * always evaluated against a table that holds every renewal this leader has logged. Within an
 * entry, renewals precede expiries. The lessor requests ticks only on a leader that has leases.
 *
 * <p>Unlike etcd's {@code Promote}, a leader change does not refresh the leases: the new leader
 * resumes the logged lease clock, and defers expiries briefly so that clients can reach it.
 *
 * <p>State is confined to the lease thread, except for the renewal queue. {@link #renew}, {@link
 * #wakeUp} and {@link #close} may be called from any thread, and {@link #onApplied} is called on
 * the apply thread.
 *
 * <p>See also etcd's {@code revokeExpiredLeases} and {@code leaseRevokeRate}.
 */
public final class Lessor {
  /** The interval between checks for expired leases. */
  public static final long TICK_MILLIS = 100;

  /**
   * While any lease exists, the leader logs its {@link LeaseClock} reading at least this often, so
   * that a new leader resumes from a recent time.
   */
  private static final long CLOCK_CHECKPOINT_MILLIS = 1000;

  /** Limits the apply time of an entry to a few milliseconds. */
  private static final int MAX_RENEWALS_PER_ENTRY = 2048;

  /** Each expiry deletes keys on the apply thread; this limits an entry to a few milliseconds. */
  private static final int MAX_EXPIRIES_PER_ENTRY = 128;

  /**
   * The average interval between entries with expiries. It rate-limits a mass expiry to a little
   * over 10,000 leases per second, which leaves capacity for other work in the log and on the apply
   * thread.
   */
  private static final long EXPIRY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(11);

  /**
   * After a process or disk pause of up to this length, entries with expiries are sent without
   * delay to make up for the lost time.
   */
  private static final long MAX_CATCH_UP_NANOS = 10 * EXPIRY_INTERVAL_NANOS;

  /**
   * Expiries are deferred after the lease thread has stalled. A shorter pause than this never
   * counts as a stall, which excludes the normal gap between two ticks.
   */
  private static final long MIN_STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(3 * TICK_MILLIS);

  /**
   * Caps how long a new leader defers expiries, because an overdue lease must expire within 1 s of
   * the election.
   */
  private static final long MAX_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The expiry queue is rebuilt when its stale IDs outnumber the live leases by this many. */
  private static final int MAX_STALE_IDS = 4096;

  private static final long NOT_LEADER = -1;

  private final LeaderLog log;
  private final LeaseState state;
  private final LeaseClock clock;
  private final long newLeaderGraceNanos;
  private final long stallNanos;
  private final BatchId incarnationId;
  private final LeaseExecutor executor;
  private final Runnable requestTick;
  private final LeaseMetrics metrics;
  private final RenewalQueue renewalQueue = new RenewalQueue();
  private final AtomicBoolean pollScheduled = new AtomicBoolean();

  private final LeaseExpiryQueue expiryQueue = new LeaseExpiryQueue();

  /** Granted leases whose start time has not been written to the log yet. */
  private final Deque<Renewal> unloggedGrants = new ArrayDeque<>();

  /** Such leases from before this term, in a compact form: after a restore, all leases are. */
  private Iterator<Renewal> inheritedGrants = Collections.emptyIterator();

  private long term = NOT_LEADER;
  private long sequence;
  private @Nullable InFlightEntry inFlight;

  /**
   * When the rate limit allowed the last entry with expiries; it may have been submitted later. The
   * next one is allowed {@link #EXPIRY_INTERVAL_NANOS} after this time.
   */
  private long lastExpiryNanos;

  /** Whether expired leases remained that did not fit into the last entry. */
  private boolean moreExpired;

  private long lastLoggedClock;

  /** Whether ticks are due. Otherwise a long gap between two ticks is not a stall. */
  private boolean ticking;

  private long lastTickNanos;
  private long noExpiryUntilNanos;

  /**
   * Creates a lessor, which stays idle until a {@link #wakeUp} finds that this member is the
   * leader.
   *
   * @param electionTimeout determines two grace periods without expiries: one election timeout (at
   *     most 1 s) after becoming leader, and half of one after the lease thread has stalled for
   *     that long
   * @param incarnationId identifies this member and this run of its process in the lessor's
   *     entries; its sequence number is ignored, as lessor entries use negative ones
   * @param executor the thread to which the lessor is confined
   * @param requestTick arranges for a call of {@link #tick} within {@link #TICK_MILLIS}
   * @param metrics counts renewals
   */
  public Lessor(
      LeaderLog log,
      LeaseState state,
      LeaseClock clock,
      Duration electionTimeout,
      BatchId incarnationId,
      LeaseExecutor executor,
      Runnable requestTick,
      LeaseMetrics metrics) {
    this.log = log;
    this.state = state;
    this.clock = clock;
    this.newLeaderGraceNanos = Math.min(electionTimeout.toNanos(), MAX_GRACE_NANOS);
    this.stallNanos = Math.max(electionTimeout.toNanos() / 2, MIN_STALL_NANOS);
    this.incarnationId = incarnationId;
    this.executor = executor;
    this.requestTick = requestTick;
    this.metrics = metrics;
    this.lastTickNanos = clock.nanos();
    this.noExpiryUntilNanos = lastTickNanos;
    this.lastExpiryNanos = lastTickNanos - EXPIRY_INTERVAL_NANOS;
  }

  /**
   * Restarts the TTLs of the leases from the time of this call.
   *
   * @return a future with the granted TTL of each lease in seconds, or 0 for an unknown lease;
   *     fails with {@link LeaseRenewalException} if the caller should retry
   */
  public CompletableFuture<long[]> renew(long[] ids) {
    CompletableFuture<long[]> future = renewalQueue.add(ids, clock::now);
    wakeUp();
    return future;
  }

  /**
   * Handles an applied entry if it grants leases or was proposed by this lessor. Called on the
   * apply thread.
   */
  public void onApplied(AppliedEntry entry) {
    boolean own =
        entry.id().memberId() == incarnationId.memberId()
            && entry.id().incarnation() == incarnationId.incarnation()
            && entry.id().sequence() < 0; // the Proposer's entries have sequence >= 0
    List<Long> granted = entry.leases().granted();
    if (own || !granted.isEmpty()) {
      executor.execute(() -> handleApplied(entry, own, granted));
    }
  }

  /** Fails all queued and future renewals. May be called from any thread. */
  public void close() {
    renewalQueue.close();
  }

  /** Schedules a check for pending work on the lease thread. May be called from any thread. */
  public void wakeUp() {
    if (pollScheduled.compareAndSet(false, true)) {
      executor.execute(this::poll);
    }
  }

  /** Checks for a leadership change and submits any due work. Called on the lease thread. */
  public void tick() {
    long now = clock.nanos();
    if (ticking && now - lastTickNanos > stallNanos) {
      // This process stalled, and so did incoming keep-alives. Let them arrive before expiring
      // leases.
      deferExpiries(stallNanos);
    }
    lastTickNanos = now;
    long leaderTerm = log.readyLeaderTerm();
    if (leaderTerm != term) {
      changeTerm(leaderTerm);
    }
    if (term == NOT_LEADER) {
      renewalQueue.failAll();
    } else if (inFlight == null) {
      pruneExpiryQueue();
      maybeSubmitEntry();
    }
    ticking = term != NOT_LEADER && (inFlight != null || state.leases().size() > 0);
    if (ticking) {
      requestTick.run();
    }
  }

  private void deferExpiries(long nanos) {
    long until = clock.nanos() + nanos;
    if (until - noExpiryUntilNanos > 0) {
      noExpiryUntilNanos = until;
    }
  }

  private void changeTerm(long leaderTerm) {
    term = leaderTerm;
    expiryQueue.clear(state.leases().clock());
    unloggedGrants.clear();
    inheritedGrants = Collections.emptyIterator();
    InFlightEntry lost = inFlight;
    inFlight = null;
    if (lost != null) {
      lost.fail();
    }
    if (leaderTerm == NOT_LEADER) {
      clock.demote();
      return;
    }
    LeaseTable leases = state.leases();
    // Add 1 ms, because followers reset their clocks only when the logged time changes.
    clock.promote(leases.clock() + 1);
    // Queued renewals carry times from before the clock was reset; their senders will retry.
    renewalQueue.failAll();
    // Clients could not renew without a leader, so give them time to reach the new one.
    deferExpiries(newLeaderGraceNanos);
    lastLoggedClock = clock.now() - CLOCK_CHECKPOINT_MILLIS;
    LongStream.Builder unlogged = LongStream.builder();
    leases.forEach(
        (id, lease) -> {
          if (!lease.hasLoggedRenewal()) {
            unlogged.add(id);
          }
          scheduleExpiry(id, lease);
        });
    long promotedAt = clock.now();
    inheritedGrants = unlogged.build().mapToObj(id -> new Renewal(id, promotedAt)).iterator();
  }

  /** Schedules an expiry check for the time at which the lease's TTL runs out. */
  private void scheduleExpiry(long id, Lease lease) {
    long now = clock.now();
    expiryQueue.add(now + lease.remainingMillis(now), id);
  }

  private void handleApplied(AppliedEntry entry, boolean own, List<Long> granted) {
    if (term != NOT_LEADER) {
      LeaseTable leases = state.leases();
      for (long id : granted) {
        Lease lease = leases.find(id);
        if (lease != null) {
          // Log a renewal to start the TTL, even if the lease already has one: that may have been
          // meant for an earlier lease with the same ID.
          unloggedGrants.add(new Renewal(id, clock.now()));
          scheduleExpiry(id, lease);
        }
      }
      if (!ticking) {
        ticking = true;
        lastTickNanos = clock.nanos();
        requestTick.run();
      }
    }
    InFlightEntry current = inFlight;
    if (own && current != null && entry.id().sequence() == current.sequence) {
      current.results = entry.results();
    }
  }

  private void pruneExpiryQueue() {
    LeaseTable leases = state.leases();
    if (expiryQueue.size() > 2L * leases.size() + MAX_STALE_IDS) {
      expiryQueue.clear(clock.now());
      leases.forEach(this::scheduleExpiry);
    }
  }

  /** Returns the size of the expiry queue. For tests; called on the lease thread. */
  long expiryQueueSize() {
    return expiryQueue.size();
  }

  private void maybeSubmitEntry() {
    long nanos = clock.nanos();
    long now = clock.now();
    long untilNextExpiry = lastExpiryNanos + EXPIRY_INTERVAL_NANOS - nanos;
    boolean expiriesPaused =
        untilNextExpiry > 0 || nanos - noExpiryUntilNanos < 0 || state.isExpiryBlocked();
    List<LeaseExpiry> expiries = expiriesPaused ? List.of() : findExpired(now);
    boolean clockDue =
        now - lastLoggedClock >= CLOCK_CHECKPOINT_MILLIS && state.leases().size() > 0;
    while (inheritedGrants.hasNext() && unloggedGrants.size() < MAX_RENEWALS_PER_ENTRY) {
      unloggedGrants.add(inheritedGrants.next());
    }
    boolean full = unloggedGrants.size() >= MAX_RENEWALS_PER_ENTRY;
    if (expiries.isEmpty() && !clockDue && !full && renewalQueue.isEmpty()) {
      if (moreExpired && untilNextExpiry > 0) {
        schedulePoll(untilNextExpiry);
      }
      return;
    }
    if (!expiries.isEmpty()) {
      // Schedule expiry batches at a fixed rate, not with a fixed delay, so that late ticks do not
      // lower throughput.
      boolean onSchedule = untilNextExpiry > -MAX_CATCH_UP_NANOS;
      lastExpiryNanos = onSchedule ? lastExpiryNanos + EXPIRY_INTERVAL_NANOS : nanos;
      moreExpired = expiries.size() >= MAX_EXPIRIES_PER_ENTRY;
    }
    submitEntry(expiries);
  }

  private void submitEntry(List<LeaseExpiry> expiries) {
    List<RenewalQueue.RenewalBatch> batches = renewalQueue.take(MAX_RENEWALS_PER_ENTRY);
    // Read the clock after taking the renewals, so that no renewal's timestamp is later than the
    // entry's.
    long clockMillis = clock.now();
    List<Renewal> all = new ArrayList<>();
    batches.forEach(batch -> batch.addTo(all));
    List<Renewal> grants = new ArrayList<>();
    // Grants have their own limit, so that a flood of renewals cannot make them pile up.
    while (!unloggedGrants.isEmpty() && grants.size() < MAX_RENEWALS_PER_ENTRY) {
      grants.add(unloggedGrants.remove());
    }
    all.addAll(grants);
    List<ByteString> commands = new ArrayList<>(1 + expiries.size());
    commands.add(new Command.RenewLeases(new LeaseRenewals(term, clockMillis, all)).encode());
    expiries.forEach(expiry -> commands.add(new Command.ExpireLease(expiry).encode()));
    InFlightEntry sent = new InFlightEntry(--sequence, batches, grants, expiries);
    if (!batches.isEmpty()) {
      Failpoint.BEFORE_RENEW.hit();
    }
    inFlight = sent;
    lastLoggedClock = clockMillis;
    ByteString entry =
        EntryCodec.encode(
            new BatchId(incarnationId.memberId(), incarnationId.incarnation(), sent.sequence),
            StepoutClock.nowMillis(),
            commands);
    Futures.logFailure(
        log.submit(entry)
            .thenAccept(result -> executor.execute(() -> onSubmitResult(sent, result))));
  }

  private void schedulePoll(long nanos) {
    if (pollScheduled.compareAndSet(false, true)) {
      executor.schedule(this::poll, nanos);
    }
  }

  private void poll() {
    pollScheduled.set(false);
    tick();
  }

  /**
   * Returns the leases that are expired at {@code now}. The state machine checks each again at
   * apply time.
   */
  private List<LeaseExpiry> findExpired(long now) {
    List<LeaseExpiry> expired = new ArrayList<>();
    LeaseTable leases = state.leases();
    expiryQueue.drainDue(
        now,
        id -> {
          Lease lease = leases.find(id);
          if (lease == null) {
            return true;
          }
          long remaining = lease.remainingMillis(now);
          if (remaining > 0) {
            expiryQueue.add(
                now + (lease.hasLoggedRenewal() ? remaining : CLOCK_CHECKPOINT_MILLIS), id);
            return true;
          }
          expired.add(new LeaseExpiry(term, now, id, lease.renewedAt()));
          // Check the lease again later in case this expiry is not applied.
          expiryQueue.add(now + CLOCK_CHECKPOINT_MILLIS, id);
          return expired.size() < MAX_EXPIRIES_PER_ENTRY;
        });
    return expired;
  }

  private void onSubmitResult(InFlightEntry entry, SubmitResult result) {
    if (inFlight != entry) {
      return; // changeTerm() has already failed this entry
    }
    inFlight = null;
    List<CommandResult> results = entry.results;
    if (result == SubmitResult.APPLIED
        && results != null
        && results.get(0) instanceof CommandResult.Success success) {
      ByteBuffer ttls = success.response().asReadOnlyByteBuffer();
      entry.batches.forEach(batch -> metrics.recordRenewals(batch.complete(ttls)));
      requeueExpiries(entry.expiries, results.subList(1, results.size()));
    } else {
      entry.fail();
      unloggedGrants.addAll(entry.grants);
    }
    tick();
  }

  /**
   * Requeues the expiries that were rejected because the entry had reached its limit on apply work
   * ({@code ApplyBudget}), so that they go first in the next entry.
   */
  private void requeueExpiries(List<LeaseExpiry> expiries, List<CommandResult> results) {
    for (int i = 0; i < expiries.size(); i++) {
      if (results.get(i) instanceof CommandResult.Rejected rejected
          && rejected.error() == EtcdError.TOO_MANY_REQUESTS) {
        moreExpired = true;
        expiryQueue.add(expiries.get(i).clock(), expiries.get(i).id());
      }
    }
  }

  /** A submitted entry whose result is pending. */
  private static final class InFlightEntry {
    final long sequence;
    final List<RenewalQueue.RenewalBatch> batches;
    final List<Renewal> grants;
    final List<LeaseExpiry> expiries;
    @Nullable List<CommandResult> results;

    InFlightEntry(
        long sequence,
        List<RenewalQueue.RenewalBatch> batches,
        List<Renewal> grants,
        List<LeaseExpiry> expiries) {
      this.sequence = sequence;
      this.batches = batches;
      this.grants = grants;
      this.expiries = expiries;
    }

    void fail() {
      batches.forEach(RenewalQueue.RenewalBatch::failAll);
    }
  }
}
