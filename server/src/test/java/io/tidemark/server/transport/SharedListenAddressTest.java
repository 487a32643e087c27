package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that, as in etcd, a plaintext URL and a TLS URL may have the same address. */
@Timeout(60)
final class SharedListenAddressTest {
  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

  @Test
  void oneAddressServesPlaintextAndTls(@TempDir Path data) throws Exception {
    int grpc = FreePorts.take();
    int http = FreePorts.take();
    Path socket = data.resolve("http.sock");
    try (SingleMemberCluster server =
        SingleMemberCluster.start(
            data.resolve("data"),
            "--auto-tls",
            "--host-whitelist=allowed",
            "--listen-client-urls=" + both(grpc),
            "--listen-client-http-urls="
                + both(http)
                + ",unix://"
                + socket
                + ",unixs://"
                + socket)) {
      assertEquals(2, KVGrpc.newBlockingStub(server.channel).put(PUT).getHeader().getRevision());
      ManagedChannel tls =
          NettyChannelBuilder.forAddress("127.0.0.1", grpc)
              .sslContext(
                  GrpcSslContexts.forClient()
                      .trustManager(InsecureTrustManagerFactory.INSTANCE)
                      .build())
              .build();
      try {
        assertEquals(3, KVGrpc.newBlockingStub(tls).put(PUT).getHeader().getRevision());
      } finally {
        tls.shutdownNow();
      }

      // The host whitelist applies to plaintext connections only.
      assertEquals("200", status(new Socket("127.0.0.1", http), "allowed"));
      assertEquals("421", status(new Socket("127.0.0.1", http), "other"));
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
      assertEquals(
          "200", status(context.getSocketFactory().createSocket("127.0.0.1", http), "other"));
      try (SocketChannel unix = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
        assertEquals(
            "200",
            status(Channels.newInputStream(unix), Channels.newOutputStream(unix), "allowed"));
      }
    }
  }

  private static String both(int port) {
    return "http://127.0.0.1:" + port + ",https://127.0.0.1:" + port;
  }

  private static String status(Socket socket, String host) throws IOException {
    try (socket) {
      return status(socket.getInputStream(), socket.getOutputStream(), host);
    }
  }

  private static String status(InputStream in, OutputStream out, String host) throws IOException {
    out.write(
        ("GET /version HTTP/1.1\r\nHost: " + host + "\r\n\r\n").getBytes(StandardCharsets.UTF_8));
    String line = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine();
    return line.split(" ", -1)[1];
  }
}
