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
  /** That many deletions take some 200 MB. */
  public static final int DELETED_KEYS_MAX = 500_000;

  /** Of everything that is answered. */
  public static final long ANSWER_BYTES_MAX = 64L * 1024 * 1024;

  /**
   * Of values that are replaced or deleted: they become history in the same write, and take twice
   * as much memory until that is done.
   */
  public static final long REPLACED_BYTES_MAX = 512L * 1024 * 1024;

  /** So many values are never more than that, at the usual size of a request. */
  public static final int FEW_KEYS = 300;

  private long deletedKeys;
  private long answerBytes;

  /** Takes room for a command. Null if there was some, else the reason for refusing it. */
  public @Nullable EtcdError take(long keys, long bytes) {
    if (keys > DELETED_KEYS_MAX || bytes > ANSWER_BYTES_MAX) {
      return EtcdError.REQUEST_TOO_LARGE;
    }
    if (deletedKeys + keys > DELETED_KEYS_MAX || answerBytes + bytes > ANSWER_BYTES_MAX) {
      return EtcdError.TOO_MANY_REQUESTS;
    }
    deletedKeys += keys;
    answerBytes += bytes;
    return null;
  }
}
