package io.tidemark.server.standby;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.member.datadir.RecoveryAdvice;
import java.util.Objects;
import javax.net.ssl.SSLException;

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
      return describe(call.getStatus());
    }
    return failure instanceof StandbyException
        ? String.valueOf(failure.getMessage())
        : failure.toString();
  }

  private static String describe(Status status) {
    String text = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
    Throwable cause = status.getCause();
    if (cause != null) {
      // gRPC's own text then describes its pipeline.
      boolean tls =
          Throwables.getCausalChain(cause).stream().anyMatch(SSLException.class::isInstance);
      return RecoveryAdvice.rootCauseMessage(cause)
          + (tls ? "; check --standby-cacert, --standby-cert and --standby-key" : "");
    }
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> "the source did not respond in time";
      case PERMISSION_DENIED, UNAUTHENTICATED, INVALID_ARGUMENT ->
          text
              + "; the standby needs a user of the source with the role root, from --standby-user or --standby-cert";
      default -> text;
    };
  }

  /** Returns a key as printable text. */
  static String quote(ByteString key) {
    return '"'
        + TextFormat.escapeBytes(key.substring(0, Math.min(key.size(), MAX_SHOWN_KEY_BYTES)))
        + '"';
  }
}
