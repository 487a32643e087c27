package io.tidemark.ctl.cli;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;

/** Maps a failed RPC to an error message and an exit code. Stateless. */
public final class RpcErrorFormatter {
  private static final String SERVER_PREFIX = "etcdserver: ";

  private RpcErrorFormatter() {}

  public static String message(StatusRuntimeException failure) {
    Status status = failure.getStatus();
    String text = status.getDescription();
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED
        && (text == null || !text.startsWith(SERVER_PREFIX))) {
      return "context deadline exceeded";
    }
    if (text == null) {
      return status.getCode().name();
    }
    // gRPC appends Netty's handlers to the description of a failed TLS handshake.
    text = text.replaceFirst("\nChannel Pipeline: .*", "");
    Throwable cause = failure.getCause();
    return cause != null && cause.getMessage() != null && !text.startsWith(SERVER_PREFIX)
        ? text + " (" + cause.getMessage() + ")"
        : text;
  }

  public static int exitCode(StatusRuntimeException failure) {
    String text = failure.getStatus().getDescription();
    boolean fromServer = text != null && text.startsWith(SERVER_PREFIX);
    return failure.getStatus().getCode() == Status.Code.UNAVAILABLE && !fromServer
        ? CommandException.BAD_CONNECTION
        : CommandException.ERROR;
  }
}
