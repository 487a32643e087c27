package io.tidemark.standby.cluster;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.member.datadir.RecoveryAdvice;
import java.util.Objects;
import javax.net.ssl.SSLException;

/** A failure that only the operator can end. Its message names the cause and the remedy. */
public sealed class StandbyException extends RuntimeException {
  /** Why a source with a v2 store cannot be taken over. */
  public static final String V2_KEYS =
      "the source has keys in its v2 store, which no standby copies and no fence protects; move their clients to the v3 API, and restart etcd without --enable-v2";

  private static final long serialVersionUID = 1L;
  private static final int MAX_SHOWN_KEY_BYTES = 256;

  public StandbyException(String message) {
    super(message);
  }

  /** A member of the source does not have the history that the standby has copied. */
  public static final class Contradiction extends StandbyException {
    private static final long serialVersionUID = 1L;

    private final String evidence;

    public Contradiction(String evidence) {
      super("this member of the source has another history than the standby: " + evidence);
      this.evidence = evidence;
    }

    String evidence() {
      return evidence;
    }
  }

  /** Throws an exception with this message. */
  public static void refuse(String message) {
    throw new StandbyException(message);
  }

  /** Returns whether a call has failed because a cluster was down, cut off or without a leader. */
  public static boolean isOutage(Throwable failure) {
    return failure instanceof StatusRuntimeException call
        && !isTlsFailure(call)
        && switch (call.getStatus().getCode()) {
          case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> true;
          default -> false;
        };
  }

  private static boolean isTlsFailure(Throwable failure) {
    return Throwables.getCausalChain(failure).stream().anyMatch(SSLException.class::isInstance);
  }

  /** Returns whether a call has failed with one of etcd's errors. */
  public static boolean is(StatusRuntimeException failure, EtcdError error) {
    return Objects.toString(failure.getStatus().getDescription(), "").startsWith(error.message());
  }

  /** Returns the text of any failure of this module, for a user. */
  public static String describe(Throwable failure) {
    return switch (failure) {
      case StatusRuntimeException call -> describe(call.getStatus());
      case StandbyException _ -> String.valueOf(failure.getMessage());
      default -> failure.toString();
    };
  }

  private static String describe(Status status) {
    String text = Objects.requireNonNullElse(status.getDescription(), status.getCode().name());
    Throwable cause = status.getCause();
    if (cause != null) {
      // gRPC's own text then describes its pipeline.
      return RecoveryAdvice.rootCauseMessage(cause)
          + (isTlsFailure(cause)
              ? "; check --standby-cacert, --standby-cert and --standby-key"
              : "");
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
  public static String quote(ByteString key) {
    return '"'
        + TextFormat.escapeBytes(key.substring(0, Math.min(key.size(), MAX_SHOWN_KEY_BYTES)))
        + '"';
  }
}
