package io.tidemark.statemachine.kv;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.feature.ApplyLimits;

/**
 * Limits the memory that applying one log entry may use, and the work that it may do. Work is
 * counted in the keys and bytes that commands address, never in what the store reads to find them,
 * so all members reach the same count. Confined to the apply thread.
 *
 * <p>A command that exceeds the remaining budget but would fit in an entry of its own is rejected
 * with "too many requests". The client does not see this error, because the proposer proposes the
 * command again.
 */
public final class ApplyBudget {
  /** An entry starts no further reads after this fraction of one command's limit. */
  private static final int ENTRY_WORK_DIVISOR = 4;

  /** Passing a deleted range opens an iterator, which costs as much as reading this many keys. */
  private static final int KEYS_PER_PASSED_CHANGE = 16;

  private static final int BYTES_PER_KEY = 1024;

  private final ApplyLimits limits;
  private long responseBytes;
  private long operations;
  private long keys;
  private long passedChanges;
  private long commandLimit;

  public ApplyBudget(ApplyLimits limits) {
    this.limits = limits;
  }

  /** Aborts a command that exceeds {@link ApplyLimits#maxScannedKeys}, before its first write. */
  public static final class ScanLimitException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private final EtcdError error;

    private ScanLimitException(EtcdError error) {
      super(null, null, false, false);
      this.error = error;
    }

    public EtcdError error() {
      return error;
    }
  }

  /**
   * Returns whether a command may start in this entry.
   *
   * @param scans its steps that touch any number of keys
   * @param changes what the entry has changed so far, which each of those steps may pass
   */
  public boolean tryStartCommand(int scans, int changes) {
    long limit = limits.maxScannedKeys();
    commandLimit = keys >= limit / ENTRY_WORK_DIVISOR ? 0 : keys + limit;
    long passed = passedChanges + (long) scans * changes;
    if (scans > 0 && (keys >= limits.maxVisitedKeys() || passed > limit / KEYS_PER_PASSED_CHANGE)) {
      return false;
    }
    passedChanges = passed;
    return true;
  }

  /** Counts keys that a command has addressed, with their total size. */
  public void count(long addressedKeys, long bytes) {
    keys += addressedKeys + bytes / BYTES_PER_KEY;
  }

  /**
   * Counts a key that a command reads before its first write.
   *
   * @throws ScanLimitException with {@code error} if the command exceeds its limit, or with "too
   *     many requests" if it must be proposed again
   */
  public void countRead(long bytes, EtcdError error) {
    count(1, bytes);
    if (keys > commandLimit) {
      throw new ScanLimitException(commandLimit == 0 ? EtcdError.TOO_MANY_REQUESTS : error);
    }
  }

  /** Reserves the operations of a transaction, or returns false if it must be proposed again. */
  public boolean tryReserveOperations(int count) {
    if (operations > 0 && operations + count > limits.maxOperations()) {
      return false;
    }
    operations += count;
    return true;
  }

  /** Returns whether the entry's responses have room for a key-value, and reserves it if so. */
  public boolean tryReserveResponse(long bytes) {
    boolean fits = responseBytes + bytes <= limits.maxResponseBytes();
    responseBytes += fits ? bytes : 0;
    return fits;
  }
}
