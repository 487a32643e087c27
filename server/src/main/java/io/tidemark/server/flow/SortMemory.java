package io.tidemark.server.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The memory for the keys of one call's sorted list, which it holds until the list ends. More than
 * {@link #SMALL_BYTES} must be reserved first, and waits in an {@link AdmissionQueue} while the
 * pool has no room. Thread-safe.
 */
public final class SortMemory implements AdmissionQueue.Transfer {
  /** What a sort may use without a reservation. As much as an upload may, without waiting. */
  public static final long SMALL_BYTES = 64 * 1024;

  private final ConnectionMemory memory;
  private final Charge charge;
  private final BooleanSupplier awaitsMember;
  private final Runnable dropKeys;

  @GuardedBy("this")
  private AdmissionQueue.@Nullable Ticket ticket;

  @GuardedBy("this")
  private boolean closed;

  /**
   * Creates the memory of a call, which must be {@linkplain #close closed}.
   *
   * @param awaitsMember whether the call waits for the member, and not for its client
   * @param dropKeys runs if the client freezes while other sorts wait
   */
  public SortMemory(ConnectionMemory memory, BooleanSupplier awaitsMember, Runnable dropKeys) {
    this.memory = memory;
    this.charge = memory.newCharge();
    this.awaitsMember = awaitsMember;
    this.dropKeys = dropKeys;
  }

  /** Returns how much a sort may use. */
  public long limitBytes() {
    return Math.max(SMALL_BYTES, charge.bytes());
  }

  /**
   * Replaces the reservation, and then runs an action on the event loop. It gets fewer bytes if so
   * many would cost another client its connection.
   */
  public synchronized void reserve(long bytes, Runnable onReserved) {
    release();
    if (!closed) {
      Runnable onAdmitted = () -> onAdmitted(bytes, onReserved);
      ticket = memory.pool().sorts.newTicket(memory, bytes, onAdmitted);
      if (ticket.enter()) {
        memory.execute(onAdmitted);
      }
    }
  }

  private synchronized void onAdmitted(long bytes, Runnable onReserved) {
    if (ticket != null) {
      charge.set(Math.min(bytes, memory.pool().freeBytes() * 2 / 3));
      ticket.endIfFrozen(this);
      onReserved.run();
    }
  }

  /** Keeps only what the sorted keys take. */
  public synchronized void retain(long bytes) {
    if (bytes == 0 || closed) {
      release();
      return;
    }
    charge.set(bytes);
    if (ticket != null) {
      ticket.shrink(bytes);
    }
  }

  public synchronized void close() {
    closed = true;
    release();
  }

  private synchronized void release() {
    charge.release();
    if (ticket != null) {
      ticket.end();
      ticket = null;
    }
  }

  @Override
  public long connectionBytes() {
    return memory.downloadedBytes;
  }

  @Override
  public boolean awaitsMember() {
    return awaitsMember.getAsBoolean();
  }

  @Override
  public void onFrozen() {
    dropKeys.run();
    release();
  }
}
