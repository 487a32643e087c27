package io.tidemark.statemachine.kv;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.WorkUnits;
import io.tidemark.statemachine.feature.ApplyLimits;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory that applying one log entry may use, and the work that it may do. Confined to
 * the apply thread.
 *
 * <p>Every member holds an entry's writes and responses in memory until the entry's transaction
 * commits, and replays the entry after a restart. An entry that exceeded the heap would therefore
 * crash all members permanently.
 *
 * <p>A command that exceeds the remaining budget but would fit in an entry of its own is rejected
 * with "too many requests". The client does not see this error, because the proposer proposes the
 * command again.
 */
public final class ApplyBudget {
  /** An entry starts no further reads after this fraction of one command's limit. */
  private static final int ENTRY_WORK_DIVISOR = 4;

  private final ApplyLimits limits;
  private long responseBytes;
  private long operations;
  private long visitedKeys;
  private boolean responseRejected;
  private long work;
  private long commandLimit;
  private boolean mustRetry;
  private boolean counting;
  private @Nullable EtcdError limitError;

  public ApplyBudget(ApplyLimits limits) {
    this.limits = limits;
  }

  ApplyLimits limits() {
    return limits;
  }

  /**
   * Records a scan. Only scans that every member performs may be recorded.
   *
   * @param bytes the size of what was read, of which each KiB counts as another key
   */
  public void recordScan(long keys, long bytes) {
    visitedKeys += keys + bytes / 1024;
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

  /** Gives the next command the whole limit, or nothing if the entry has done enough work. */
  public void startCommand() {
    mustRetry = work >= limits.maxScannedKeys() / ENTRY_WORK_DIVISOR;
    commandLimit = mustRetry ? 0 : work + limits.maxScannedKeys();
  }

  /**
   * Runs a step that writes nothing and is the same on every member, and counts its work.
   *
   * @throws ScanLimitException with {@code error} as soon as the command exceeds its limit, or with
   *     "too many requests" if it must be proposed again
   */
  public <T> T limited(EtcdError error, Supplier<T> step) {
    limitError = mustRetry ? EtcdError.TOO_MANY_REQUESTS : error;
    try {
      return counted(step);
    } finally {
      limitError = null;
    }
  }

  /** Runs a step that is the same on every member and must not fail, and counts its work. */
  public <T> T counted(Supplier<T> step) {
    counting = true;
    try {
      return step.get();
    } finally {
      counting = false;
    }
  }

  /**
   * Adds work in {@link WorkUnits}. It is ignored outside {@link #limited} and {@link #counted},
   * where members may differ: only one of them builds a response, for example.
   */
  public void addWork(long units) {
    if (counting) {
      work += units;
      if (limitError != null && work > commandLimit) {
        throw new ScanLimitException(limitError);
      }
    }
  }

  /**
   * Returns a counter for the keys that the compares of one transaction read, each KiB of a value
   * counting as another key. It throws {@link ScanLimitException} above the limit.
   */
  public Consumer<KeyValue> newCompareCounter() {
    long[] remaining = {limits.maxScannedKeys()};
    return kv -> {
      remaining[0] -= 1 + kv.getValue().size() / 1024;
      if (remaining[0] < 0) {
        throw new ScanLimitException(EtcdError.TXN_SCANS_TOO_MUCH);
      }
    };
  }

  /** Returns whether a further command may scan, or must be proposed again. */
  public boolean allowsScans() {
    return !mustRetry && visitedKeys < limits.maxVisitedKeys();
  }

  /**
   * Reserves the operations of a transaction, or returns false if it must be proposed again. It
   * must be if an earlier command's responses did not fit, because finding that out may take
   * megabytes of reads each time.
   */
  public boolean tryReserveOperations(int count) {
    if (responseRejected || (operations > 0 && operations + count > limits.maxOperations())) {
      return false;
    }
    operations += count;
    return true;
  }

  /**
   * Reserves response bytes for a command. Returns null on success, or the error with which to
   * reject the command.
   */
  public @Nullable EtcdError tryReserve(long bytes) {
    responseRejected |= responseBytes + bytes > limits.maxResponseBytes();
    if (bytes > limits.maxResponseBytes()) {
      return EtcdError.WRITE_RESPONSE_TOO_LARGE;
    }
    if (responseBytes + bytes > limits.maxResponseBytes()) {
      return EtcdError.TOO_MANY_REQUESTS;
    }
    responseBytes += bytes;
    return null;
  }
}
