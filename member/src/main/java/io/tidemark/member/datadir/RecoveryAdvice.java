package io.tidemark.member.datadir;

import io.tidemark.member.FatalErrorHandler;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.raftcore.CorruptDataException;
import io.tidemark.raftcore.WrongClusterException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Builds error messages for storage failures that include the remedy for the operator. Replacing a
 * member discards its data, so that is advised only after a failed checksum or format check.
 * Stateless.
 */
public final class RecoveryAdvice {
  private static final Pattern NO_SPACE_MESSAGE =
      Pattern.compile("No space left on device|Disk quota exceeded");

  /** How RocksDB and {@code java.io} report it, unlike a socket that may not bind its port. */
  private static final Pattern FILE_DENIED_MESSAGE =
      Pattern.compile("/[^:]*(: | \\()Permission denied");

  private static final String FREE_SPACE_ADVICE =
      "the disk is full: free up space or enlarge the volume; no acknowledged write was lost";

  private static final String RESTART_ADVICE =
      "keep the data directory, fix the cause and restart the member";

  private static final String REPLACE_MEMBER_ADVICE =
      "remove this member from the cluster and add it again with an empty data directory; never start it"
          + " on an older copy of its files. If the other members are not a majority, keep the files"
          + " and restore a backup instead";

  private RecoveryAdvice() {}

  /**
   * Returns the root cause and the remedy for a fatal error of a running member.
   *
   * @param cause the error that was passed to the {@link FatalErrorHandler}
   */
  public static String forFailure(Throwable cause) {
    if (cause instanceof WrongClusterException) {
      return rootCauseMessage(cause);
    }
    return rootCauseMessage(cause)
        + "; "
        + (isCorruption(cause)
            ? "the member's files are corrupt: " + REPLACE_MEMBER_ADVICE
            : remedy(cause));
  }

  /**
   * Returns the message of a failed start, with the remedy if the disk was full or a file was not
   * accessible.
   */
  public static String forFailedStart(Exception failure) {
    String message = String.valueOf(failure.getMessage());
    if (isAccessDenied(failure)) {
      return message
          + (FILE_DENIED_MESSAGE.matcher(message).find() ? "" : ": permission denied")
          + "; the member runs as the user %1$s, which needs access to that file. If another user has created the data directory, run chown -R %1$s: on it"
              .formatted(System.getProperty("user.name"));
    }
    return isDiskFull(failure) && !message.contains(FREE_SPACE_ADVICE)
        ? message + "; " + FREE_SPACE_ADVICE
        : message;
  }

  /**
   * Wraps a failure to open a member's files in an exception whose message includes the remedy.
   *
   * @param component the name to use in the message, such as {@code the log}
   */
  static IOException openFailure(String component, Path path, Exception failure) {
    if (!isCorruption(failure)) {
      return new IOException(
          "failed to open "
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
            + " is corrupt or incomplete: "
            + rootCauseMessage(failure)
            + "; nothing was changed. If files were lost or altered by accident, restore"
            + " the exact same files; otherwise "
            + REPLACE_MEMBER_ADVICE,
        failure);
  }

  /** Returns the message of the root cause, which is usually the error of a library or the OS. */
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
    return isDiskFull(failure) ? FREE_SPACE_ADVICE : RESTART_ADVICE;
  }

  /**
   * Returns whether the file system had no space left, which Java and RocksDB tell only as text.
   */
  public static boolean isDiskFull(Throwable failure) {
    return anyCause(
        failure, cause -> NO_SPACE_MESSAGE.matcher(String.valueOf(cause.getMessage())).find());
  }

  private static boolean isAccessDenied(Throwable failure) {
    return anyCause(
        failure,
        cause ->
            cause instanceof AccessDeniedException
                || FILE_DENIED_MESSAGE.matcher(String.valueOf(cause.getMessage())).find());
  }

  private static boolean isCorruption(Throwable failure) {
    return anyCause(
        failure,
        cause ->
            CorruptDataException.provesCorruption(cause)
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
