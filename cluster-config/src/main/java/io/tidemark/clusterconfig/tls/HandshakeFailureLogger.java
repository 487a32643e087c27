package io.tidemark.clusterconfig.tls;

import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Logs failed TLS handshakes of incoming connections with etcd's messages. Thread-safe. */
public enum HandshakeFailureLogger {
  /** Client and metrics ports. */
  CLIENT("rejected connection on client endpoint"),
  /** Peer ports. */
  PEER("rejected connection on peer endpoint");

  private static final Logger LOG = LoggerFactory.getLogger(HandshakeFailureLogger.class);

  private final String message;

  HandshakeFailureLogger(String message) {
    this.message = message;
  }

  /**
   * Logs a connection that sent plaintext. The received bytes are not logged because they may
   * contain a password.
   */
  public void logPlaintext(@Nullable SocketAddress remote, @Nullable SocketAddress local) {
    log(Level.WARN, remote, local, "tls: first record does not look like a TLS handshake");
  }

  /**
   * Logs a failed handshake: as a warning for a TLS error, and otherwise at debug level, because
   * TCP health probes connect and close without a handshake.
   */
  public void logFailure(
      @Nullable SocketAddress remote, @Nullable SocketAddress local, Throwable cause) {
    log(cause instanceof SSLException ? Level.WARN : Level.DEBUG, remote, local, describe(cause));
  }

  private void log(
      Level level, @Nullable SocketAddress remote, @Nullable SocketAddress local, String error) {
    LOG.atLevel(level)
        .addKeyValue("remote-addr", format(remote))
        .addKeyValue("local-addr", format(local))
        .addKeyValue("error", error)
        .log(message);
  }

  /** Describes a failure. The most common causes use Go's wording, which runbooks search for. */
  private static String describe(Throwable cause) {
    String text = String.valueOf(cause.getMessage());
    if (text.contains("Empty client certificate chain")) {
      return "tls: client didn't provide a certificate";
    }
    // The JDK prefixes the certificate error with the TLS alert, so use the cause's message.
    return "tls: "
        + (cause.getCause() instanceof CertificateException check ? check.getMessage() : text);
  }

  private static String format(@Nullable SocketAddress address) {
    if (address instanceof InetSocketAddress inet) {
      String host = inet.getHostString();
      return (host.contains(":") ? "[" + host + "]" : host) + ":" + inet.getPort();
    }
    return String.valueOf(address);
  }
}
