package io.tidemark.statemachine.kv;

import io.tidemark.api.errors.EtcdError;
import org.jspecify.annotations.Nullable;

/**
 * What the commands of one entry may do together. Every member holds all of it in memory until the
 * entry is committed, and what the log holds is applied again after a restart, until it succeeds:
 * an entry that took more than the heap would end all members for good. So the bounds are the same
 * on all members, whatever memory they have. A command that would fit into an entry of its own is
 * rejected with "too many requests", which no client sees: its proposer proposes it again. Thread:
 * apply.
 */
public final class ApplyBudget {

  /** Of all responses. The smallest heap, 192 MiB, also holds the Raft log cache and the batch. */
  public static final long MAX_RESPONSE_BYTES = 32L * 1024 * 1024;

  /**
   * Of the values that one transaction replaces by puts: they become history in the same write, and
   * take twice as much memory until that is done.
   */
  public static final long MAX_REPLACED_BYTES = 512L * 1024 * 1024;

  /** So many values are never more than that, at the usual size of a request. */
  public static final int SIZE_CHECK_KEY_THRESHOLD = 300;

  /**
   * Of the values that one transaction keeps by {@code ignore_value}; it holds them on the heap.
   */
  public static final long MAX_KEPT_VALUE_BYTES = 16L * 1024 * 1024;

  private long responseBytes;

  /** Takes room for a command. Null if there was some, else the reason for refusing it. */
  public @Nullable EtcdError tryReserve(long bytes) {
    if (bytes > MAX_RESPONSE_BYTES) {
      return EtcdError.REQUEST_TOO_LARGE;
    }
    if (responseBytes + bytes > MAX_RESPONSE_BYTES) {
      return EtcdError.TOO_MANY_REQUESTS;
    }
    responseBytes += bytes;
    return null;
  }
}
