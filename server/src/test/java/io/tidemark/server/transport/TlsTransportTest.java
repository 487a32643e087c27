package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.netty.handler.ssl.SslContextBuilder;
import io.tidemark.clusterconfig.tls.TlsConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(30)
@Tag("slow")
final class TlsTransportTest {
  private static final BytesValue MESSAGE = BytesValue.of(ByteString.copyFromUtf8("x"));

  @ParameterizedTest
  @CsvSource({"rsa.crt,rsa-pkcs1.key", "rsa.crt,rsa-pkcs8.key", "ec.crt,ec-sec1.key"})
  void grpcHttp1AndHttp2ShareTheTlsPort(String certificate, String key) throws Exception {
    try (TestTransportServer server =
        TestTransportServer.tls(TestTlsFiles.config(TestTlsFiles.files(certificate, key, null)))) {
      ManagedChannel channel = channel(server, null);
      assertEquals(MESSAGE, echo(channel));
      TestTransportServer.stop(channel);
      for (HttpClient.Version version : HttpClient.Version.values()) {
        HttpResponse<String> response =
            HttpClient.newBuilder()
                .version(version)
                .sslContext(TestTlsFiles.clientContext())
                .build()
                .send(
                    HttpRequest.newBuilder(
                            URI.create("https://localhost:" + server.port() + "/hello"))
                        .build(),
                    HttpResponse.BodyHandlers.ofString());
        assertEquals("hello []", response.body());
        assertEquals(version, response.version());
      }
    }
  }

  @Test
  void requiresClientCertificate() throws Exception {
    TlsConfig mutualTls =
        TestTlsFiles.config(TestTlsFiles.files("rsa.crt", "rsa-pkcs1.key", "ca.crt"));
    try (TestTransportServer server = TestTransportServer.tls(mutualTls)) {
      ManagedChannel authenticated = channel(server, "client");
      assertEquals(MESSAGE, echo(authenticated));
      ManagedChannel unauthenticated = channel(server, null);
      StatusRuntimeException e =
          assertThrows(StatusRuntimeException.class, () -> echo(unauthenticated));
      assertEquals(Status.Code.UNAVAILABLE, e.getStatus().getCode());
      TestTransportServer.stop(authenticated);
      TestTransportServer.stop(unauthenticated);
    }
  }

  private static BytesValue echo(ManagedChannel channel) {
    return ClientCalls.blockingUnaryCall(
        channel,
        TestTransportServer.ECHO,
        CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS),
        MESSAGE);
  }

  private static ManagedChannel channel(TestTransportServer server, @Nullable String identity)
      throws Exception {
    SslContextBuilder tls =
        GrpcSslContexts.configure(
            SslContextBuilder.forClient().trustManager(TestTlsFiles.file("ca.crt").toFile()));
    if (identity != null) {
      tls.keyManager(
          TestTlsFiles.file(identity + ".crt").toFile(),
          TestTlsFiles.file(identity + ".key").toFile());
    }
    return NettyChannelBuilder.forAddress("localhost", server.port())
        .sslContext(tls.build())
        .build();
  }

  /**
   * Returns the TLS version and cipher suite negotiated by a client that offers the given versions.
   */
  private static String negotiate(TestTransportServer server, String... offered) throws Exception {
    try (SSLSocket socket =
        (SSLSocket)
            TestTlsFiles.clientContext()
                .getSocketFactory()
                .createSocket("localhost", server.port())) {
      socket.setEnabledProtocols(offered);
      socket.startHandshake();
      return socket.getSession().getProtocol() + " " + socket.getSession().getCipherSuite();
    }
  }

  private static TestTransportServer serverWith(List<String> protocols, List<String> ciphers)
      throws Exception {
    return TestTransportServer.tls(
        new TlsConfig(
            TestTlsFiles.files("rsa.crt", "rsa-pkcs8.key", null), protocols, ciphers, 1 << 20));
  }

  @Test
  void honorsConfiguredVersionsAndCipherSuites() throws Exception {
    String suite = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";
    try (TestTransportServer server = serverWith(List.of("TLSv1.2"), List.of(suite))) {
      assertEquals("TLSv1.2 " + suite, negotiate(server, "TLSv1.3", "TLSv1.2"));
      assertThrows(SSLException.class, () -> negotiate(server, "TLSv1.3"));
    }
    try (TestTransportServer server = serverWith(List.of("TLSv1.3"), List.of())) {
      assertThrows(SSLException.class, () -> negotiate(server, "TLSv1.2"));
    }
    try (TestTransportServer server = serverWith(List.of("TLSv1.3", "TLSv1.2"), List.of(suite))) {
      assertEquals("TLSv1.2 " + suite, negotiate(server, "TLSv1.2"));
      assertEquals("TLSv1.3", negotiate(server, "TLSv1.3", "TLSv1.2").substring(0, 7));
    }
    assertEquals(
        "TLS files of the client port: unknown cipher suite TLS_NO_SUCH",
        assertThrows(
                IOException.class,
                () -> serverWith(List.of("TLSv1.2"), List.of("TLS_NO_SUCH")).close())
            .getMessage());
  }
}
