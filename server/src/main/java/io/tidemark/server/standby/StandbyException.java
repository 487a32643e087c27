package io.tidemark.server.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.member.datadir.RecoveryAdvice;
import java.util.Objects;

/** A failure that only the operator can end. Its message names the cause and the remedy. */
sealed class StandbyException extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_SHOWN_KEY_BYTES = 256;

  StandbyException(String message) {
    super(message);
  }

  /** The source no longer has the history that the standby has copied. */
  static final class HistoryReplaced extends StandbyException {
    private static final long serialVersionUID = 1L;

    HistoryReplaced(String evidence) {
      super(
          "the history of the source has been replaced, as by a restore: "
              + evidence
              + ". Create a new standby, or keep this one's data with `standby promote --force`");
    }
  }

  /** Returns the text of any failure of this package, for a user. */
  static String describe(Throwable failure) {
    if (failure instanceof StatusRuntimeException call) {
      Status status = call.getStatus();
      String text = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
      return status.getCause() == null
          ? text
          : text + ": " + RecoveryAdvice.rootCauseMessage(status.getCause());
    }
    return failure instanceof StandbyException
        ? String.valueOf(failure.getMessage())
        : failure.toString();
  }

  /** Returns a key as printable text. */
  static String quote(ByteString key) {
    return '"'
        + TextFormat.escapeBytes(key.substring(0, Math.min(key.size(), MAX_SHOWN_KEY_BYTES)))
        + '"';
  }
}
