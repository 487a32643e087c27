package io.tidemark.ctl.cli;

import com.google.common.base.Throwables;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.FileNotFoundException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Maps a failed RPC to an error message and an exit code. Stateless. */
public final class RpcErrorFormatter {
  private static final String SERVER_PREFIX = "etcdserver: ";

  /** Netty's message for a failed connect: the system's error, and then {@code HOST/IP:PORT}. */
  private static final Pattern CONNECT_FAILURE = Pattern.compile("(?:.*: )?([^:]+): (\\S*/\\S+)");

  private static final Pattern TLS_ALERT = Pattern.compile("Received fatal alert: (\\w+)");

  private static final Pattern CLOSED =
      Pattern.compile("Network closed|Connection reset|Broken pipe|[Cc]onnection closed");

  private static final String NO_HANDSHAKE =
      "no endpoint has completed a handshake; check --endpoints, and that the members are ready";

  private RpcErrorFormatter() {}

  /**
   * Returns the server's error, or else the cause and the remedy of a failed connection, as one
   * line.
   */
  public static String message(StatusRuntimeException failure) {
    return Escapes.field(describe(failure));
  }

  private static String describe(StatusRuntimeException failure) {
    Status status = failure.getStatus();
    String text = status.getDescription();
    if (text != null && text.startsWith(SERVER_PREFIX)) {
      return text;
    }
    if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      // gRPC says in the description whether the call ever had a connection.
      return String.valueOf(text).contains("was_still_waiting")
          ? "context deadline exceeded; " + NO_HANDSHAKE
          : "context deadline exceeded";
    }
    if (text == null) {
      return status.getCode().name();
    }
    // gRPC appends Netty's handlers to the description of a failed TLS handshake.
    text = text.replaceFirst("\nChannel Pipeline: .*", "");
    List<Throwable> causes = Throwables.getCausalChain(failure);
    Optional<String> known = describeCauses(causes);
    if (known.isPresent()) {
      return known.get();
    }
    Throwable root = causes.get(causes.size() - 1);
    if (causes.size() > 1) {
      text += " (" + (root.getMessage() == null ? root : root.getMessage()) + ")";
    }
    if (status.getCode() == Status.Code.UNAVAILABLE && CLOSED.matcher(text).find()) {
      return "the member closed the connection; it has stopped, or it expects TLS and another"
          + " client certificate (https, --cacert, --cert and --key)";
    }
    return text.startsWith("Method not found: etcdserverpb.")
        ? text + "; check that --endpoints has a client URL, and not a peer URL"
        : text;
  }

  private static Optional<String> describeCauses(List<Throwable> causes) {
    for (Throwable cause : causes) {
      String message = String.valueOf(cause.getMessage());
      Matcher alert = TLS_ALERT.matcher(message);
      if (cause instanceof ConnectException || cause instanceof NoRouteToHostException) {
        return Optional.of(describeConnectFailure(cause));
      } else if (cause instanceof FileNotFoundException) {
        return Optional.of(
            "the Unix socket does not exist; start the member, or check --endpoints");
      } else if (cause instanceof UnresolvedAddressException) {
        return Optional.of("cannot resolve the host name; check --endpoints and the DNS");
      } else if (cause instanceof SslHandshakeTimeoutException) {
        return Optional.of(NO_HANDSHAKE);
      } else if (message.startsWith("First received frame was not SETTINGS")) {
        return Optional.of("the endpoint does not serve gRPC; check --endpoints");
      } else if (cause instanceof NotSslRecordException) {
        return Optional.of("the endpoint does not use TLS; write its URL with http");
      } else if (cause instanceof CertificateException) {
        return Optional.of(
            "the member's certificate was rejected: "
                + message
                + (message.contains("unknown authority") ? "; give its CA with --cacert" : ""));
      } else if (alert.find()) {
        return Optional.of(
            alert.group(1).equals("certificate_required")
                ? "the member requires a client certificate; give --cert and --key"
                : ("the member rejected the TLS handshake (%s); its log says why. Check that"
                        + " --cert is from its CA, and has neither expired nor been revoked")
                    .formatted(alert.group(1)));
      }
    }
    return Optional.empty();
  }

  private static String describeConnectFailure(Throwable cause) {
    Matcher parts = CONNECT_FAILURE.matcher(String.valueOf(cause.getMessage()));
    boolean hasAddress = parts.matches();
    String reason;
    if (cause instanceof NoRouteToHostException) {
      reason = "no route to host"; // the exception has no message
    } else if (cause instanceof ConnectTimeoutException) {
      reason = "no response within --dial-timeout";
    } else {
      reason = (hasAddress ? parts.group(1) : cause.toString()).toLowerCase(Locale.ROOT);
    }
    return "cannot connect to %s: %s; check --endpoints, and that the member is running and reachable"
        .formatted(
            hasAddress ? parts.group(2).replaceFirst("^/(?=.*:)", "") : "the member", reason);
  }

  public static int exitCode(StatusRuntimeException failure) {
    String text = failure.getStatus().getDescription();
    boolean fromServer = text != null && text.startsWith(SERVER_PREFIX);
    return failure.getStatus().getCode() == Status.Code.UNAVAILABLE && !fromServer
        ? CommandException.BAD_CONNECTION
        : CommandException.ERROR;
  }
}
