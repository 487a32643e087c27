package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --listen-client-http-urls}, which serves HTTP and gRPC on separate addresses. */
@Timeout(60)
class ListenClientHttpUrlsTest {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private static SingleMemberCluster server;
  private static int httpPort;
  private static int grpcPort;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    httpPort = FreePorts.take();
    server =
        SingleMemberCluster.start(data, "--listen-client-http-urls=http://127.0.0.1:" + httpPort);
    grpcPort = server.member.clientPorts().get(0);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static HttpResponse<String> get(int port, String path)
      throws IOException, InterruptedException {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).build(),
        BodyHandlers.ofString());
  }

  private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
    return KVGrpc.newBlockingStub(channel);
  }

  @Test
  void clientPortsListsOnlyGrpcPorts() {
    assertEquals(1, server.member.clientPorts().size());
  }

  @Test
  void httpEndpointsAreServedOnHttpPort() throws Exception {
    for (String path :
        new String[] {"/health", "/livez", "/readyz", "/metrics", "/version", "/tidemark/status"}) {
      assertEquals(200, get(httpPort, path).statusCode(), path);
    }
    assertEquals(200, get(httpPort, "/console/").statusCode());
  }

  @Test
  void jsonCallsReachTheSameData() throws Exception {
    HttpResponse<String> put =
        HTTP.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + "/v3/kv/put"))
                .POST(BodyPublishers.ofString("{\"key\":\"YQ==\",\"value\":\"Yg==\"}"))
                .build(),
            BodyHandlers.ofString());
    assertEquals(200, put.statusCode(), put.body());
    ByteString key = ByteString.copyFromUtf8("a");
    assertEquals(
        "b",
        kv(server.channel)
            .range(RangeRequest.newBuilder().setKey(key).build())
            .getKvs(0)
            .getValue()
            .toStringUtf8());
  }

  /** As in etcd, the server responds with HTTP/2 frames that close the connection. */
  @Test
  void httpEndpointsAreNotServedOnGrpcPort() throws Exception {
    for (String path : new String[] {"/health", "/metrics", "/v3/kv/range", "/console/"}) {
      assertThrows(IOException.class, () -> get(grpcPort, path), path);
    }
    try (Socket socket = new Socket("127.0.0.1", grpcPort)) {
      socket
          .getOutputStream()
          .write("GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      InputStream in = socket.getInputStream();
      String response = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
      assertFalse(response.startsWith("HTTP/1"), response);
      assertFalse(response.contains("etcd_server"), response);
    }
  }

  @Test
  void grpcIsNotServedOnHttpPort() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", httpPort).usePlaintext().build();
    try {
      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("x")).build();
      StatusRuntimeException rejection =
          assertThrows(StatusRuntimeException.class, () -> kv(channel).put(put));
      assertEquals(Status.Code.UNIMPLEMENTED, rejection.getStatus().getCode());
      assertTrue(
          String.valueOf(rejection.getStatus().getDescription()).contains("404"),
          rejection.getStatus().toString());
    } finally {
      channel.shutdownNow();
    }
  }
}
