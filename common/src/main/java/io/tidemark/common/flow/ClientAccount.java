package io.tidemark.common.flow;

import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
    /** Requests that a {@link Limit} has rejected. */
    REJECTIONS,
    WATCH_STREAMS,
    SYNCED_WATCHERS,
    UNSYNCED_WATCHERS,
    VICTIM_WATCHERS,
    CONNECTIONS,
    /** The estimated heap of connections, calls, watchers and requests. */
    HEAP_BYTES,
    /** The bytes in network buffers, most of which are unsent responses. */
    BUFFER_BYTES,
    /** The lease renewals that are in progress. */
    PENDING_RENEWALS;

    static final List<Usage> ALL = List.of(values());

    boolean isTotal() {
      return compareTo(REJECTIONS) <= 0;
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(ClientAccount.class);
  private static final AtomicLongArray REJECTIONS_BY_LIMIT =
      new AtomicLongArray(Limit.values().length);

  private final String name;
  private final AtomicLongArray usage = new AtomicLongArray(Usage.ALL.size());
  private volatile String label = "";

  public ClientAccount(String name) {
    this.name = name;
  }

  /**
   * Returns {@code user:NAME}, {@code anonymous}, or the address and port of a connection, followed
   * by the label in parentheses if there is one.
   */
  public String name() {
    return label.isEmpty() ? name : name + " (" + label + ")";
  }

  /** Sets what kind of client this is, for display only. */
  public void setLabel(String label) {
    this.label = label;
  }

  public void add(Usage quantity, long delta) {
    usage.addAndGet(index(quantity), delta);
  }

  public long get(Usage quantity) {
    return usage.get(index(quantity));
  }

  /** Counts and logs that a limit has rejected a request of this client. Does not block. */
  public void recordRejection(Limit limit) {
    add(Usage.REJECTIONS, 1);
    REJECTIONS_BY_LIMIT.incrementAndGet(index(limit));
    // The log is rate-limited by message, so one limit's lines do not suppress another's.
    LOG.atWarn()
        .addKeyValue("client", name)
        .addKeyValue("remedy", limit.remedy())
        .log("rejected a request at the limit " + limit.label());
  }

  /** Returns the number of requests that a limit has rejected in this process. */
  public static long totalRejections(Limit limit) {
    return REJECTIONS_BY_LIMIT.get(index(limit));
  }

  @SuppressWarnings("EnumOrdinal") // The index is never stored or sent.
  private static int index(Enum<?> constant) {
    return constant.ordinal();
  }

  @Override
  public String toString() {
    return name;
  }
}
