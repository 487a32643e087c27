package io.tidemark.ctl.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.grpc.Status;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.CertificateException;
import java.util.stream.Stream;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class RpcErrorFormatterTest {
  private static final String CHECK =
      "; check --endpoints, and that the member is running and reachable";

  /** The exceptions have the messages that Netty and the JDK give them. */
  static Stream<Arguments> failures() {
    return Stream.of(
        arguments(
            new NoRouteToHostException("null: /10.0.1.13:2379"),
            "cannot connect to 10.0.1.13:2379: no route to host" + CHECK),
        arguments(
            new ConnectException(
                "finishConnect(..) failed with error(-111): Connection refused: m1/10.0.1.11:2379"),
            "cannot connect to m1/10.0.1.11:2379: connection refused" + CHECK),
        arguments(
            new ConnectException("Connection refused: /[0:0:0:0:0:0:0:1]:1"),
            "cannot connect to [0:0:0:0:0:0:0:1]:1: connection refused" + CHECK),
        arguments(
            new ConnectTimeoutException("connection timed out after 2000 ms: /10.0.1.13:2379"),
            "cannot connect to 10.0.1.13:2379: no response within --dial-timeout" + CHECK),
        arguments(
            new FileNotFoundException(),
            "the Unix socket does not exist; start the member, or check --endpoints"),
        arguments(
            new UnresolvedAddressException(),
            "cannot resolve the host name; check --endpoints and the DNS"),
        arguments(
            new NotSslRecordException("not an SSL/TLS record: 48545450"),
            "the endpoint does not use TLS; write its URL with http"),
        arguments(
            new SSLHandshakeException("(certificate_unknown)")
                .initCause(new CertificateException("signed by unknown authority")),
            "the member's certificate was rejected: signed by unknown authority; give its CA with --cacert"),
        arguments(
            new DecoderException(
                new SSLHandshakeException("Received fatal alert: certificate_required")),
            "the member requires a client certificate; give --cert and --key"),
        arguments(new IOException(), "io exception (java.io.IOException)"),
        arguments(new IOException("Too many open files"), "io exception (Too many open files)"));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void aFailedConnectionNamesItsCause(Throwable cause, String expected) {
    Status status =
        Status.UNAVAILABLE
            .withDescription("io exception\nChannel Pipeline: [SslHandler#0, TailContext#0]")
            .withCause(cause);
    assertEquals(expected, RpcErrorFormatter.message(status.asRuntimeException()));
  }
}
