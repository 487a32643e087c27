package io.tidemark.server.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Admits requests that need much memory: at once while they fit into a limit together, and
 * otherwise in the order of their arrival. One is admitted however large it is. The queue charges
 * nothing to the pool; its callers do, when they allocate.
 *
 * <p>While others wait, a request whose client has {@linkplain Transfer frozen} loses its place.
 *
 * <p>Thread-safe. Callbacks run on the event loop of the request's connection.
 */
public final class AdmissionQueue {
  /** A client that transfers less than {@link #MIN_BYTES_PER_CHECK} in this time has frozen. */
  static final long CHECK_MILLIS = 2000;

  static final long MIN_BYTES_PER_CHECK = 4096;

  /** An admitted request that can finish only as fast as its client sends or reads. */
  interface Transfer {
    /**
     * Returns the bytes of all such requests of the connection so far. They share its bandwidth, so
     * a single one may be idle for long although its client is not.
     */
    long connectionBytes();

    /** Returns whether the request waits for the member at the moment, and not for its client. */
    boolean awaitsMember();

    /** Called when the request has lost its place. */
    void onFrozen();
  }

  private final LongSupplier limit;

  @GuardedBy("this")
  private final Set<Ticket> waiting = new LinkedHashSet<>();

  @GuardedBy("this")
  private long admittedBytes;

  AdmissionQueue(LongSupplier limit) {
    this.limit = limit;
  }

  /**
   * Creates the ticket of a request, which must be {@linkplain Ticket#end ended}.
   *
   * @param onAdmitted runs when the request is admitted after a wait
   */
  public Ticket newTicket(ConnectionMemory connection, long bytes, Runnable onAdmitted) {
    return new Ticket(connection, bytes, onAdmitted);
  }

  synchronized int size() {
    return waiting.size();
  }

  /** Returns whether others wait, or over half of the room is taken. */
  synchronized boolean isCrowded() {
    return !waiting.isEmpty() || admittedBytes > limit.getAsLong() / 2;
  }

  @GuardedBy("this")
  private boolean tryAdmit(Ticket ticket) {
    if (admittedBytes > 0 && admittedBytes + ticket.bytes > limit.getAsLong()) {
      return false;
    }
    ticket.count(ticket.bytes);
    return true;
  }

  @GuardedBy("this")
  private void admitWaiting() {
    for (Iterator<Ticket> oldestFirst = waiting.iterator(); oldestFirst.hasNext(); ) {
      Ticket next = oldestFirst.next();
      if (!tryAdmit(next)) {
        return;
      }
      oldestFirst.remove();
      next.connection.execute(next::notifyAdmitted);
    }
  }

  /** The place of one request. Its fields are guarded by the queue's monitor. */
  @SuppressWarnings("GuardedBy") // the analysis does not see that all tickets share that monitor
  public final class Ticket {
    private final ConnectionMemory connection;
    private final long bytes;
    private final Runnable onAdmitted;
    private long countedBytes;
    private Runnable cancelCheck = () -> {};
    private volatile boolean ended;

    private Ticket(ConnectionMemory connection, long bytes, Runnable onAdmitted) {
      this.connection = connection;
      this.bytes = bytes;
      this.onAdmitted = onAdmitted;
    }

    /** Admits the request and returns true, or else queues it. */
    public boolean enter() {
      synchronized (AdmissionQueue.this) {
        admitWaiting(); // other things may have left the pool
        if (waiting.isEmpty() && tryAdmit(this)) {
          return true;
        }
        waiting.add(this);
        return false;
      }
    }

    /** Lowers the bytes of an admitted request, which has turned out to need fewer. */
    void shrink(long neededBytes) {
      synchronized (AdmissionQueue.this) {
        count(Math.min(countedBytes, neededBytes));
        admitWaiting();
      }
    }

    /** Stops waiting, or gives up the place. */
    public void end() {
      synchronized (AdmissionQueue.this) {
        ended = true;
        cancelCheck.run();
        waiting.remove(this);
        shrink(0);
      }
    }

    /** Ends the ticket of an admitted request if its client freezes while others wait. */
    void endIfFrozen(Transfer transfer) {
      long bytesBefore = transfer.connectionBytes();
      synchronized (AdmissionQueue.this) {
        if (!ended) {
          cancelCheck = connection.schedule(() -> check(transfer, bytesBefore), CHECK_MILLIS);
        }
      }
    }

    private void check(Transfer transfer, long bytesBefore) {
      boolean frozen =
          transfer.connectionBytes() - bytesBefore < MIN_BYTES_PER_CHECK
              && !transfer.awaitsMember();
      if (!ended && othersWait() && frozen) {
        end();
        transfer.onFrozen();
      } else {
        endIfFrozen(transfer);
      }
    }

    private boolean othersWait() {
      synchronized (AdmissionQueue.this) {
        admitWaiting();
        return !waiting.isEmpty();
      }
    }

    private void count(long newBytes) {
      admittedBytes += newBytes - countedBytes;
      countedBytes = newBytes;
    }

    private void notifyAdmitted() {
      if (!ended) {
        onAdmitted.run();
      }
    }
  }
}
