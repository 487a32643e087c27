package io.tidemark.raftcore.lease;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.failpoint.Failpoint;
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
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The leader's work for leases: puts renewals, its clock and expired leases into the log, in
 * entries of their own that pass by everything the proposer has waiting.
 *
 * <p>At most one entry is in flight. A renewal is proposed at once if there is none, and otherwise
 * joins the next entry, so commit latency bounds the entry rate. An expiry is therefore always
 * evaluated against a table that holds every renewal this leader has logged, and renewals go first.
 * On a member that doesn't lead it only looks whether it does. All state belongs to the lease
 * thread; {@link #renew} and {@link #onApplied} may be called from any.
 */
public final class Lessor {
  /** How often expired leases are looked for. */
  public static final long TICK_MILLIS = 100;

  /** The longest time between two words of the clock while there are leases. */
  private static final long CLOCK_CHECKPOINT_MILLIS = 1000;

  /** Some milliseconds on the apply thread. */
  private static final int MAX_RENEWALS_PER_ENTRY = 2048;

  /** Each deletes its keys on the apply thread, so an entry holds it up for some milliseconds. */
  private static final int MAX_EXPIRIES_PER_ENTRY = 128;

  /**
   * Entries with expiries leave this often, on average, so that a crowd that ends together, at more
   * than ten thousand a second, leaves time for everything else on the log and on the apply thread.
   */
  private static final long EXPIRY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(11);

  /** What a pause of this member or of its disk has cost is made up for; longer times are not. */
  private static final long MAX_CATCH_UP_NANOS = 10 * EXPIRY_INTERVAL_NANOS;

  /** No stall is shorter, whatever the election time-out: the time between two ticks isn't one. */
  private static final long MIN_STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(3 * TICK_MILLIS);

  /** No lease may end later than a second after an election that it has waited for. */
  private static final long MAX_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The ids of ended leases wait for their time, unless they outnumber the others by so many. */
  private static final int MAX_STALE_IDS = 4096;

  private static final long NOT_LEADER = -1;

  private final LeaderLog log;
  private final LeaseState state;
  private final LeaseClock clock;
  private final long newLeaderGraceNanos;
  private final long stallNanos;
  private final BatchId incarnationId;
  private final LeaseExecutor executor;
  private final LeaseMetrics metrics;
  private final RenewalQueue renewalQueue = new RenewalQueue();
  private final AtomicBoolean pollScheduled = new AtomicBoolean();

  private final LeaseExpiryQueue expiryQueue = new LeaseExpiryQueue();

  /** Grants whose time the log doesn't know yet. */
  private final Deque<Renewal> unloggedGrants = new ArrayDeque<>();

  private long term = NOT_LEADER;
  private long sequence;
  private @Nullable InFlightEntry inFlight;

  /** When the last entry with expiries was due; it may have left a little later. */
  private long lastExpiryNanos;

  /** The last entry had no room for all that was over. */
  private boolean moreExpired;

  private long lastLoggedClock;
  private long lastStepNanos;
  private long noExpiryUntilNanos;

  /**
   * A keeper that isn't started.
   *
   * @param electionTimeout the election time-out; a new leader ends no lease for so long, a second
   *     at most, and who sleeps for half of it waits as long before it believes its clock again
   * @param incarnationId names this run's entries; its sequence is ignored, and the entries' own
   *     are negative
   * @param executor one thread, the owner of this object
   * @param metrics hear of renewals
   */
  public Lessor(
      LeaderLog log,
      LeaseState state,
      LeaseClock clock,
      Duration electionTimeout,
      BatchId incarnationId,
      LeaseExecutor executor,
      LeaseMetrics metrics) {
    this.log = log;
    this.state = state;
    this.clock = clock;
    this.newLeaderGraceNanos = Math.min(electionTimeout.toNanos(), MAX_GRACE_NANOS);
    this.stallNanos = Math.max(electionTimeout.toNanos() / 2, MIN_STALL_NANOS);
    this.incarnationId = incarnationId;
    this.executor = executor;
    this.metrics = metrics;
    this.lastStepNanos = clock.nanos();
    this.noExpiryUntilNanos = lastStepNanos;
    this.lastExpiryNanos = lastStepNanos - EXPIRY_INTERVAL_NANOS;
  }

  /** Renews leases, from now on. Exceptional when this member couldn't; ask again then. */
  public CompletableFuture<long[]> renew(long[] ids) {
    CompletableFuture<long[]> future = renewalQueue.add(ids, clock::now);
    wakeUp();
    return future;
  }

  /** An entry was applied here, with effect on leases or proposed by this keeper. Thread: apply. */
  public void onApplied(AppliedEntry entry) {
    boolean own =
        entry.id().memberId() == incarnationId.memberId()
            && entry.id().incarnation() == incarnationId.incarnation()
            && entry.id().sequence() < 0; // the others are the proposer's
    List<Long> granted = entry.leases().granted();
    if (own || !granted.isEmpty()) {
      executor.execute(() -> handleApplied(entry, own, granted));
    }
  }

  /** Looks whether this member leads, and does what is due. Thread: lease. */
  public void tick() {
    step();
  }

  /** Fails everything that waits, and all that comes. Thread: any. */
  public void close() {
    renewalQueue.close();
  }

  /** Has the lease thread look whether there is something to do. Thread: any. */
  public void wakeUp() {
    if (pollScheduled.compareAndSet(false, true)) {
      executor.execute(this::poll);
    }
  }

  private void step() {
    long now = clock.nanos();
    if (now - lastStepNanos > stallNanos) {
      // We slept; so did those who came with renewals. Let them in first.
      deferExpiries(stallNanos);
    }
    lastStepNanos = now;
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
  }

  private void deferExpiries(long nanos) {
    long until = clock.nanos() + nanos;
    if (until - noExpiryUntilNanos > 0) {
      noExpiryUntilNanos = until;
    }
  }

  private void changeTerm(long leaderTerm) {
    term = leaderTerm;
    expiryQueue.clear();
    unloggedGrants.clear();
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
    clock.promote(leases.clock() + 1); // followers set theirs only when the log's moves
    renewalQueue.failAll(); // their times are of the clock before; they come again
    deferExpiries(newLeaderGraceNanos); // who had nobody to renew with has to find this one first
    lastLoggedClock = clock.now() - CLOCK_CHECKPOINT_MILLIS;
    leases.forEach(
        (id, lease) -> {
          if (!lease.hasLoggedRenewal()) {
            unloggedGrants.add(new Renewal(id, clock.now()));
          }
          scheduleExpiry(id, lease);
        });
  }

  /** Sees to it that the lease is looked at when it may be over. */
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
          // Even if it has a time: that may be of an earlier lease with its id.
          unloggedGrants.add(new Renewal(id, clock.now()));
          scheduleExpiry(id, lease);
        }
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
      expiryQueue.clear();
      leases.forEach(this::scheduleExpiry);
    }
  }

  /** For tests: how many ids wait to be looked at. Thread: lease. */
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
    boolean full = unloggedGrants.size() >= MAX_RENEWALS_PER_ENTRY;
    if (expiries.isEmpty() && !clockDue && !full && renewalQueue.isEmpty()) {
      if (moreExpired && untilNextExpiry > 0) {
        schedulePoll(untilNextExpiry);
      }
      return;
    }
    if (!expiries.isEmpty()) {
      // Who comes late goes on by the plan, or a busy machine would slow the crowd down.
      boolean onSchedule = untilNextExpiry > -MAX_CATCH_UP_NANOS;
      lastExpiryNanos = onSchedule ? lastExpiryNanos + EXPIRY_INTERVAL_NANOS : nanos;
      moreExpired = expiries.size() >= MAX_EXPIRIES_PER_ENTRY;
    }
    submitEntry(expiries);
  }

  private void submitEntry(List<LeaseExpiry> expiries) {
    List<RenewalQueue.RenewalBatch> batches = renewalQueue.take(MAX_RENEWALS_PER_ENTRY);
    long clockMillis = clock.now(); // after them: no renewal is later than its entry
    List<Renewal> all = new ArrayList<>();
    batches.forEach(batch -> batch.addTo(all));
    List<Renewal> grants = new ArrayList<>();
    while (!unloggedGrants.isEmpty() && all.size() + grants.size() < MAX_RENEWALS_PER_ENTRY) {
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
    step();
  }

  /** What is over at {@code now}; the log has the last word. */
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
          // Looked at again in case this attempt comes to nothing.
          expiryQueue.add(now + CLOCK_CHECKPOINT_MILLIS, id);
          return expired.size() < MAX_EXPIRIES_PER_ENTRY;
        });
    return expired;
  }

  private void onSubmitResult(InFlightEntry entry, SubmitResult result) {
    if (inFlight != entry) {
      return; // given up when the term changed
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
    step();
  }

  /** Those for which there was no room in the entry come first in the next. */
  private void requeueExpiries(List<LeaseExpiry> expiries, List<CommandResult> results) {
    for (int i = 0; i < expiries.size(); i++) {
      if (results.get(i) instanceof CommandResult.Rejected rejected
          && rejected.error() == EtcdError.TOO_MANY_REQUESTS) {
        moreExpired = true;
        expiryQueue.add(expiries.get(i).clock(), expiries.get(i).id());
      }
    }
  }

  /** An entry on its way. */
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
