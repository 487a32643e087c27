package io.tidemark.server.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.flow.ClientAccount.Usage;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Lets large requests take turns, so that a few finish and free their memory, while the others wait
 * in their clients. It reserves nothing: bytes are charged to the pool as they arrive.
 *
 * <p>Each connection has a {@link Lane}, which lets its oldest few requests go on. Of those, the
 * queue admits as many as fit its limit, and at least one, from the client that holds the least. A
 * request that is no longer active keeps its place in its lane, but stops counting against that
 * limit, and one that is far behind a waiting one in rank gives way to it. A slow or frozen client
 * therefore delays only its own lane.
 *
 * <p>Thread-safe. Lanes and tickets are confined to their connection's event loop.
 */
public final class AdmissionQueue {
  /** How often an admitted request is asked whether it is still active. */
  static final long CHECK_MILLIS = 100;

  /** Clients whose heap differs by less than this count as equal. */
  private static final long RANK_BYTES = 256 * 1024;

  /** Ranks that differ less must not take turns, or their requests would all be half done. */
  private static final int RANK_RATIO = 4;

  private final LongUnaryOperator limit;
  private final long laneBytes;

  /** Oldest first. A lane has at most one ticket here that has never been admitted. */
  @GuardedBy("this")
  private final Set<Ticket> waiting = new LinkedHashSet<>();

  @GuardedBy("this")
  private long activeBytes;

  private final AtomicLong stalledBytes = new AtomicLong();

  /**
   * Creates an empty queue.
   *
   * @param limit takes what has arrived of the requests that have lost their turn
   * @param laneBytes what one connection may have in progress, unless that is a single request
   */
  AdmissionQueue(LongUnaryOperator limit, long laneBytes) {
    this.limit = limit;
    this.laneBytes = laneBytes;
  }

  Lane newLane(ConnectionMemory connection) {
    return new Lane(connection);
  }

  synchronized int size() {
    return waiting.size();
  }

  /** Admits a ticket and returns true, or else queues it. */
  private synchronized boolean offer(Ticket ticket) {
    if (waiting.isEmpty() && fits(ticket)) {
      count(ticket, ticket.bytes);
      return true;
    }
    waiting.add(ticket);
    return false;
  }

  @GuardedBy("this")
  private boolean fits(Ticket ticket) {
    return activeBytes == 0 || activeBytes + ticket.bytes <= limit.applyAsLong(stalledBytes.get());
  }

  private synchronized void count(Ticket ticket, long bytes) {
    activeBytes += bytes - ticket.countedBytes;
    ticket.countedBytes = bytes;
  }

  /**
   * Stops counting a ticket, and admits others in its place.
   *
   * @param stalled whether its client has stopped. Those that came with it may well have stopped
   *     too, so the newest goes first.
   */
  private synchronized void remove(Ticket ticket, boolean stalled) {
    waiting.remove(ticket);
    count(ticket, 0);
    for (Ticket next = next(stalled); next != null && fits(next); next = next(stalled)) {
      waiting.remove(next);
      count(next, next.bytes);
      next.lane.connection.execute(next::onTurn);
    }
  }

  private synchronized boolean isOutranked(Ticket ticket) {
    return waiting.stream().anyMatch(other -> other.rank < ticket.rank / RANK_RATIO);
  }

  @GuardedBy("this")
  private @Nullable Ticket next(boolean newest) {
    Ticket next = null;
    long least = Long.MAX_VALUE;
    for (Ticket ticket : waiting) {
      long held = ticket.lane.connection.client().get(Usage.HEAP_BYTES);
      long rank = (ticket.rank << Integer.SIZE) + held / RANK_BYTES;
      if (rank < least || (newest && rank == least)) {
        next = ticket;
        least = rank;
      }
    }
    return next;
  }

  /** The requests of one connection, in FIFO order. */
  public final class Lane {
    private final ConnectionMemory connection;

    /** Null while it is empty, because most connections never have a large request. */
    private @Nullable Set<Ticket> queued;

    /** The ticket that waits in the shared queue. */
    private @Nullable Ticket offered;

    private long admittedBytes;

    private final AtomicLong activeArrivedBytes = new AtomicLong();

    private Lane(ConnectionMemory connection) {
      this.connection = connection;
    }

    /**
     * Queues a request. The ticket must be {@linkplain Ticket#end ended}.
     *
     * @param isActive whether the admitted request is arriving fast, or waits for the member
     * @param onAdmitted runs later on the event loop, unless the ticket is admitted on return
     */
    public Ticket enter(long bytes, BooleanSupplier isActive, Runnable onAdmitted) {
      return enter(bytes, 0, isActive, onAdmitted);
    }

    /** Queues a request behind those of other lanes that have a lower rank. */
    Ticket enter(long bytes, long rank, BooleanSupplier isActive, Runnable onAdmitted) {
      Ticket ticket = new Ticket(this, bytes, rank, isActive, onAdmitted);
      if (queued == null && mayOffer(ticket)) {
        offerToQueue(ticket);
      } else {
        queued = queued == null ? new LinkedHashSet<>() : queued;
        queued.add(ticket);
      }
      return ticket;
    }

    /** Returns what has arrived of the requests that are admitted and active. Thread-safe. */
    long activeArrivedBytes() {
      return activeArrivedBytes.get();
    }

    private boolean mayOffer(Ticket ticket) {
      return offered == null && (admittedBytes == 0 || admittedBytes + ticket.bytes <= laneBytes);
    }

    private void offerToQueue(Ticket ticket) {
      if (offer(ticket)) {
        ticket.admit();
      } else {
        offered = ticket;
      }
    }

    private void advance() {
      while (queued != null && mayOffer(queued.iterator().next())) {
        Ticket next = queued.iterator().next();
        dequeue(next);
        offerToQueue(next);
        if (next.admitted) {
          connection.execute(next::notifyAdmitted);
        }
      }
    }

    private void dequeue(Ticket ticket) {
      if (queued != null && queued.remove(ticket) && queued.isEmpty()) {
        queued = null;
      }
    }
  }

  /** The turn of one request. */
  public final class Ticket {
    private final Lane lane;
    private final long bytes;
    private volatile long rank;
    private BooleanSupplier isActive;
    private Runnable onAdmitted;

    /** Guarded by the queue's monitor. */
    private long countedBytes;

    private long arrivedBytes;
    private boolean admitted;
    private boolean stalled;
    private boolean requeued;
    private boolean ended;

    private Ticket(
        Lane lane, long bytes, long rank, BooleanSupplier isActive, Runnable onAdmitted) {
      this.lane = lane;
      this.bytes = bytes;
      this.rank = rank;
      this.isActive = isActive;
      this.onAdmitted = onAdmitted;
    }

    /** Returns whether the request has its turn, and has not stalled since. */
    public boolean isAdmitted() {
      return admitted && !stalled && !ended;
    }

    /** Queues a stalled request for another turn. It keeps its place in its lane. */
    void requeueIfStalled() {
      if (stalled && !ended && !requeued) {
        requeued = true;
        if (offer(this)) {
          resume();
        }
      }
    }

    /** Records the progress of a request. */
    void update(long newArrivedBytes, long newRank) {
      addArrived(newArrivedBytes - arrivedBytes);
      arrivedBytes = newArrivedBytes;
      rank = newRank;
    }

    private void addArrived(long addedBytes) {
      if (isAdmitted()) {
        lane.activeArrivedBytes.addAndGet(addedBytes);
      } else if (admitted && !ended) {
        stalledBytes.addAndGet(addedBytes);
      }
    }

    private void setStalled(boolean now) {
      addArrived(-arrivedBytes);
      admitted = true;
      stalled = now;
      addArrived(arrivedBytes);
    }

    private void resume() {
      setStalled(false);
      requeued = false;
      lane.connection.schedule(this::check, CHECK_MILLIS);
    }

    /** Stops waiting, or passes the turn on. */
    public void end() {
      if (ended) {
        return;
      }
      addArrived(-arrivedBytes);
      ended = true;
      // A pending check must not retain the request.
      isActive = () -> false;
      onAdmitted = () -> {};
      lane.admittedBytes -= admitted ? bytes : 0;
      lane.offered = lane.offered == this ? null : lane.offered;
      lane.dequeue(this);
      remove(this, /* stalled= */ false);
      lane.advance();
    }

    private void admit() {
      lane.admittedBytes += bytes;
      resume();
    }

    private void onTurn() {
      if (ended) {
        return;
      }
      if (requeued) {
        resume();
      } else {
        lane.offered = null;
        admit();
        lane.advance();
      }
      notifyAdmitted();
    }

    private void notifyAdmitted() {
      onAdmitted.run();
    }

    private void check() {
      boolean active = isActive.getAsBoolean();
      if (active && (rank < RANK_RATIO || !isOutranked(this))) {
        lane.connection.schedule(this::check, CHECK_MILLIS);
      } else if (!ended) {
        setStalled(true);
        remove(this, /* stalled= */ !active);
        if (active) {
          requeueIfStalled();
        }
      }
    }
  }
}
