package io.tidemark.statemachine.kv;

import io.tidemark.api.errors.EtcdError;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that applying one log entry may use. Confined to the apply thread.
 *
 * <p>Every member holds an entry's writes and responses in memory until the entry's transaction
 * commits, and replays the entry after a restart. An entry that exceeded the heap would therefore
 * crash all members permanently. The limits are constants, regardless of a member's memory, so that
 * apply stays deterministic.
 *
 * <p>A command that exceeds the remaining budget but would fit in an entry of its own is rejected
 * with "too many requests". The client does not see this error, because the proposer proposes the
 * command again.
 */
public final class ApplyBudget {

  /**
   * The maximum total size of an entry's responses. The minimum heap of 192 MiB must also hold the
   * Raft log cache and the batch.
   */
  public static final long MAX_RESPONSE_BYTES = 32L * 1024 * 1024;

  /**
   * The maximum total size of the values that one transaction overwrites. They are moved to the
   * history in the same write, which needs twice their size in memory until it completes.
   */
  public static final long MAX_REPLACED_BYTES = 512L * 1024 * 1024;

  /**
   * The number of puts in a transaction up to which {@link #MAX_REPLACED_BYTES} is not checked.
   * That many values cannot exceed it at the default request size limit.
   */
  public static final int SIZE_CHECK_KEY_THRESHOLD = 300;

  /**
   * The maximum total size of the values that one transaction keeps with {@code ignore_value},
   * which it holds on the heap.
   */
  public static final long MAX_KEPT_VALUE_BYTES = 16L * 1024 * 1024;

  private long responseBytes;

  /**
   * Reserves response bytes for a command. Returns null on success, or the error with which to
   * reject the command.
   */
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
