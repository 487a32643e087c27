package io.tidemark.common.flow;

import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * What one client uses on this member. With authentication enabled, a client is a user, or all
 * calls without one together. Otherwise it is a connection. Accounts are compared by identity.
 * Thread-safe.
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
    /** The declared size of large requests that are being received or processed. */
    ADMITTED_BYTES,
    /** The heap by which requests have grown through decompression and parsing. */
    PARSED_BYTES,
    /** The bytes of responses in network buffers, other than those of watches. */
    RESPONSE_BYTES,
    /** The bytes of watch responses in network buffers. */
    WATCH_RESPONSE_BYTES,
    /** The lease renewals that are in progress. */
    PENDING_RENEWALS;

    static final List<Usage> ALL = List.of(values());

    boolean isTotal() {
      return compareTo(REJECTIONS) <= 0;
    }
  }

  private final String name;
  private final AtomicLongArray usage = new AtomicLongArray(Usage.ALL.size());

  public ClientAccount(String name) {
    this.name = name;
  }

  /** Returns whether a client is {@linkplain Priority#isWithinShare within the normal share}. */
  public static boolean isWithinShare(long heldBytes, long freeBytes) {
    return Priority.NORMAL.isWithinShare(heldBytes, freeBytes);
  }

  /** Returns {@code user:NAME}, {@code anonymous}, or the address and port of a connection. */
  public String name() {
    return name;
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
