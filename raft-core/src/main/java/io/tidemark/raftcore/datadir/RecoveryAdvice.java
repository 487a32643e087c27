package io.tidemark.raftcore.datadir;

import io.tidemark.mvcc.model.StorageException;
import io.tidemark.raftcore.FatalErrorHandler;
import io.tidemark.raftcore.snapshot.CorruptDataException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.apache.ratis.protocol.exceptions.ChecksumException;

/**
 * What an administrator should do about a member that can't go on, or can't start, for its files.
 * Replacing a member discards its data, so that is advised only when a checksum or a format check
 * has failed. Pure.
 */
public final class RecoveryAdvice {
  private static final String ENOSPC_MESSAGE = "No space left on device";

  private static final String FREE_SPACE_ADVICE =
      "the disk is full: make room and start the member again; nothing that was acknowledged is lost";

  private static final String RESTART_ADVICE =
      "keep the data directory, fix the cause and start the member again";

  private static final String REPLACE_MEMBER_ADVICE =
      "remove this member from the cluster and add it again with an empty data directory; never start it"
          + " on an older copy of its files. If the other members are not a majority, keep the files"
          + " and restore a backup instead";

  private RecoveryAdvice() {}

  /**
   * What is wrong and what to do, for a member that runs.
   *
   * @param cause as told to a {@link FatalErrorHandler}
   */
  public static String forFailure(Throwable cause) {
    return rootCauseMessage(cause)
        + "; "
        + (isCorruption(cause)
            ? "the member's files are damaged: " + REPLACE_MEMBER_ADVICE
            : remedy(cause));
  }

  /**
   * The failure to open a member's files, with what to do.
   *
   * @param component such as {@code the log}
   */
  static IOException openFailure(String component, Path path, Exception failure) {
    if (!isCorruption(failure)) {
      return new IOException(
          "can't open "
              + component
              + " in "
              + path
              + ": "
              + rootCauseMessage(failure)
              + "; "
              + remedy(failure),
          failure);
    }
    return new IOException(
        component
            + " in "
            + path
            + " is damaged or not whole: "
            + rootCauseMessage(failure)
            + "; nothing was changed. If files were lost or altered by accident, put the very same files"
            + " back; else "
            + REPLACE_MEMBER_ADVICE,
        failure);
  }

  /** The innermost message, in which a library says what it met. */
  public static String rootCauseMessage(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null && root.getCause() != root) {
      root = root.getCause();
    }
    return root.getMessage() == null || root instanceof FileSystemException
        ? root.toString()
        : root.getMessage();
  }

  private static String remedy(Throwable failure) {
    return anyCause(failure, cause -> String.valueOf(cause.getMessage()).contains(ENOSPC_MESSAGE))
        ? FREE_SPACE_ADVICE
        : RESTART_ADVICE;
  }

  private static boolean isCorruption(Throwable failure) {
    return anyCause(
        failure,
        cause ->
            cause instanceof CorruptDataException
                || cause instanceof ChecksumException
                || (cause instanceof StorageException fault && fault.isCorruption()));
  }

  private static boolean anyCause(Throwable failure, Predicate<Throwable> test) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (test.test(cause)) {
        return true;
      }
    }
    return false;
  }
}
