package io.tidemark.api.flow;

import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * What one client uses on this member. A client is a user or, without authentication, a connection.
 * Accounts are compared by identity. Thread-safe.
 */
public final class ClientAccount {
  /** The measured quantities. The first five are totals; the others are current values. */
  public enum Usage {
    /** Calls, and messages of watch and keep-alive streams. */
    REQUESTS,
    RECEIVED_BYTES,
    SENT_BYTES,
    /** The time that requests have waited to be proposed or to be read. */
    QUEUE_NANOS,
    /** Requests that failed with "too many requests". */
    REJECTIONS,
    WATCH_STREAMS,
    SYNCED_WATCHERS,
    UNSYNCED_WATCHERS,
    VICTIM_WATCHERS,
    /** The estimated heap of the watchers. */
    WATCHER_BYTES,
    /** The estimated heap of the events in the send queues of watch streams. */
    WATCH_QUEUE_BYTES,
    /** The estimated heap of open calls. */
    CALL_BYTES,
    /** The bytes of requests that are being received or processed. */
    INBOUND_BYTES,
    /** The lease renewals that are in progress. */
    PENDING_RENEWALS;

    static final List<Usage> ALL = List.of(values());

    boolean isTotal() {
      return compareTo(REJECTIONS) <= 0;
    }
  }

  /**
   * A client may hold this multiple of what is still free, which is 8/9 of a budget if it is alone.
   */
  private static final int MAX_HELD_TO_FREE_RATIO = 8;

  private final String name;
  private final AtomicLongArray usage = new AtomicLongArray(Usage.ALL.size());

  /** Null until a user calls on this connection, and this account once a second user has. */
  private volatile @Nullable ClientAccount soleUser;

  public ClientAccount(String name) {
    this.name = name;
  }

  /**
   * Returns whether a client may take more from a memory budget that all clients share. The more a
   * client holds, the more it must leave free, so those that hold much are rejected first and there
   * is always memory for a new client. This is the dynamic threshold of Choudhury and Hahne,
   * "Dynamic queue length thresholds for shared-memory packet switches" (1998).
   *
   * @param heldBytes what the client holds so far
   * @param freeBytes what would be left of the budget afterwards; negative if it would be exceeded
   */
  public static boolean isWithinShare(long heldBytes, long freeBytes) {
    return freeBytes >= 0 && heldBytes / MAX_HELD_TO_FREE_RATIO <= freeBytes;
  }

  /** Returns {@code user:NAME}, or the address and port of a connection. */
  public String name() {
    return name;
  }

  /** Records that a user has made a call on this connection. Call on its event loop. */
  public void recordUser(ClientAccount user) {
    ClientAccount previous = soleUser;
    soleUser = previous == null || previous.name.equals(user.name) ? user : this;
  }

  /** Returns the only user of this connection so far, or this account if it had none or several. */
  public ClientAccount soleUserOrSelf() {
    ClientAccount user = soleUser;
    return user == null ? this : user;
  }

  public void add(Usage quantity, long delta) {
    usage.addAndGet(index(quantity), delta);
  }

  public long get(Usage quantity) {
    return usage.get(index(quantity));
  }

  @SuppressWarnings("EnumOrdinal") // The index is never stored or sent.
  private static int index(Usage quantity) {
    return quantity.ordinal();
  }

  @Override
  public String toString() {
    return name;
  }
}
