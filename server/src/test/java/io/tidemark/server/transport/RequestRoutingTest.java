package io.tidemark.server.transport;

import static io.tidemark.server.transport.Http2FrameClient.DATA;
import static io.tidemark.server.transport.Http2FrameClient.END_STREAM;
import static io.tidemark.server.transport.Http2FrameClient.HEADERS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.flow.TransportLimits;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.gateway.GatewayHandler;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.rpc.CallFilter;
import io.tidemark.server.rpc.CallInterceptors;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.transport.TestTransportServer.Wire;
import io.tidemark.server.transport.http2.ListenerMode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that routing and readiness checks apply to each request, regardless of earlier requests on
 * its connection.
 */
@Timeout(60)
@Tag("slow")
final class RequestRoutingTest {
  private static final String RANGE = "/etcdserverpb.KV/Range";
  private static final String GRPC = "application/grpc";
  private static final String JSON = "application/json";

  /** A request, with its outcome on a shared, a gRPC-only and an HTTP-only listener. */
  private record Request(String path, String type, String both, String grpc, String http) {
    String expected(ListenerMode mode) {
      return mode == ListenerMode.BOTH ? both : mode == ListenerMode.GRPC ? grpc : http;
    }

    boolean reachesHandler(ListenerMode mode) {
      return expected(mode).equals("200") || expected(mode).equals("grpc 0");
    }
  }

  private static final List<Request> REQUESTS =
      List.of(
          new Request(RANGE, GRPC, "grpc 0", "grpc 0", "404"),
          new Request(RANGE, GRPC + "+proto", "grpc 0", "grpc 0", "404"),
          new Request(RANGE, GRPC + ";charset=utf-8", "grpc 0", "grpc 0", "404"),
          new Request(RANGE, GRPC + "-web", "415", "415", "404"),
          new Request(RANGE, "Application/grpc", "404", "415", "404"),
          new Request("/etcdserverpb.Watch/Watch", GRPC, "grpc 0", "grpc 0", "404"),
          new Request("/v3/kv/range", JSON, "200", "415", "200"),
          new Request("/v3beta/kv/range", JSON, "200", "415", "200"),
          new Request("/v3/watch", JSON, "200", "415", "200"),
          new Request("/console/api/members", JSON, "200", "415", "200"));

  /** The request that is sent on a connection before the request under test. */
  private enum First {
    NOTHING,
    HTTP_REQUEST,
    GRPC_CALL
  }

  private final ReadinessGate gate = new ReadinessGate();
  private final AtomicInteger handled = new AtomicInteger();
  private final Semaphore http1Dispatched = new Semaphore(0);
  private final List<AutoCloseable> resources = new ArrayList<>();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  @ParameterizedTest
  @CsvSource({"BOTH,PLAIN", "BOTH,TLS", "GRPC,PLAIN", "GRPC,TLS", "HTTP,PLAIN", "HTTP,TLS"})
  void everyPathToTheDataWaitsForTheGate(ListenerMode mode, Wire wire) throws Exception {
    int port = start(mode, wire);
    Map<Http2FrameClient, Request> http2 = new LinkedHashMap<>();
    Map<Socket, Request> http1 = new LinkedHashMap<>();
    for (Request request : REQUESTS) {
      for (First first : First.values()) {
        Http2FrameClient client = connect(wire, port);
        sendFirst(client, first, mode);
        http2.put(client, request);
      }
      if (mode != ListenerMode.GRPC) {
        Socket socket = TestTransportServer.connect(wire, port, "http/1.1");
        resources.add(socket);
        http1.put(socket, request);
      }
    }

    int waiting = 0;
    for (var row : http2.entrySet()) {
      Http2FrameClient client = row.getKey();
      Request request = row.getValue();
      send(client, 3, request.path(), request.type());
      if (request.reachesHandler(mode)) {
        waiting++;
        client.ping(1); // acknowledged after the request was dispatched
        client.read(Http2FrameClient.PING);
      } else {
        assertEquals(request.expected(mode), outcome(client, 3), request::toString);
      }
    }
    for (var row : http1.entrySet()) {
      String text =
          "POST %s HTTP/1.1\r\nHost: http1\r\nContent-Type: %s\r\nContent-Length: 2\r\n\r\n{}"
              .formatted(row.getValue().path(), row.getValue().type());
      row.getKey().getOutputStream().write(text.getBytes(US_ASCII));
      waiting += row.getValue().reachesHandler(ListenerMode.HTTP) ? 1 : 0;
    }
    http1Dispatched.acquire(http1.size());
    assertEquals(0, handled.get());

    gate.open();
    for (var row : http2.entrySet()) {
      Request request = row.getValue();
      if (request.reachesHandler(mode)) {
        assertEquals(request.expected(mode), outcome(row.getKey(), 3), request::toString);
      }
      send(row.getKey(), 5, request.path(), request.type());
      assertEquals(request.expected(mode), outcome(row.getKey(), 5), request::toString);
      waiting += request.reachesHandler(mode) ? 1 : 0;
    }
    for (var row : http1.entrySet()) {
      var in = new BufferedReader(new InputStreamReader(row.getKey().getInputStream(), US_ASCII));
      assertEquals(row.getValue().http(), in.readLine().split(" ", -1)[1], row::toString);
    }
    assertEquals(waiting, handled.get());
  }

  @Test
  void manyCallsWaitAndCancelledOnesAreNotStarted() throws Exception {
    Http2FrameClient client = connect(Wire.PLAIN, start(ListenerMode.BOTH, Wire.PLAIN));
    int stream = 1;
    for (int i = 0; i < 1000; i++, stream += 2) {
      send(client, stream, RANGE, GRPC);
    }

    for (int cancelled = 3; cancelled < stream; cancelled += 2) {
      client.write(Http2FrameClient.RST_STREAM, 0, cancelled, new byte[] {0, 0, 0, 8});
    }
    client.ping(1);
    client.read(Http2FrameClient.PING);
    gate.open();
    assertEquals("grpc 0", outcome(client, 1));
    assertEquals(1, handled.get());
  }

  private static void sendFirst(Http2FrameClient client, First first, ListenerMode mode)
      throws Exception {
    if (first == First.HTTP_REQUEST) {
      client.openStream(1, headers("/").method("GET"));
      client.write(DATA, END_STREAM, 1, new byte[0]);
      assertEquals(mode == ListenerMode.GRPC ? "415" : "404", outcome(client, 1));
    } else if (first == First.GRPC_CALL) {
      send(client, 1, "/unknown.Service/Method", GRPC);
      assertEquals(mode == ListenerMode.HTTP ? "404" : "grpc 12", outcome(client, 1));
    }
  }

  private static void send(Http2FrameClient client, int stream, String path, String type)
      throws Exception {
    client.openStream(stream, headers(path).add("content-type", type).add("te", "trailers"));
    client.write(
        DATA, END_STREAM, stream, type.equals(JSON) ? "{}".getBytes(US_ASCII) : new byte[5]);
  }

  private static Http2Headers headers(String path) {
    return new DefaultHttp2Headers().method("POST").scheme("http").authority("a").path(path);
  }

  /** Reads to the end of a stream; returns the gRPC status, or else the HTTP status. */
  private static String outcome(Http2FrameClient client, int stream) throws Exception {
    Http2Headers all = new DefaultHttp2Headers();
    while (true) {
      Http2FrameClient.Frame frame = client.read();
      if (frame.type() == HEADERS) {
        all.add(client.decodeHeaders(frame));
      }
      if (frame.stream() == stream && (frame.flags() & END_STREAM) != 0) {
        String status = all.status().toString();
        return status.equals("200") && all.contains("grpc-status")
            ? "grpc " + all.get("grpc-status")
            : status;
      }
    }
  }

  private Http2FrameClient connect(Wire wire, int port) throws Exception {
    var client = Http2FrameClient.connect(TestTransportServer.connect(wire, port, "h2"));
    resources.add(client);
    return client;
  }

  /** Returns the port of a listener of the given kind. */
  private int start(ListenerMode mode, Wire wire) throws IOException {
    MethodRegistry methods =
        new MethodRegistry(
            1 << 20,
            64 << 20,
            new ClientRegistry(),
            CallInterceptors.unobserved(gate, CallFilter.ALLOW_ALL, CallClassifier.BY_CONNECTION));
    methods
        .add(KVGrpc.getRangeMethod(), (request, responder) -> responder.sendAndClose(readData()))
        .addClientStreaming(ConsoleGrpc.getMembersMethod(), this::respondOnce)
        .addClientStreaming(WatchGrpc.getWatchMethod(), this::respondOnce);
    HttpRouter router = new HttpRouter();
    new GatewayHandler(methods).register(router);
    String url = (wire == Wire.TLS ? "https" : "http") + "://127.0.0.1:";
    int httpPort = FreePorts.take();
    TransportServer server =
        TransportServer.listen(
            new TransportConfig(
                "routing",
                List.of(URI.create(url + 0)),
                mode == ListenerMode.BOTH ? List.of() : List.of(URI.create(url + httpPort)),
                wire == Wire.TLS ? TestTlsFiles.server() : null,
                1 << 20,
                Integer.MAX_VALUE,
                TestTransportServer.DEFAULT_KEEPALIVE,
                TransportConfig.Timeouts.defaults(),
                new TransportLimits(64 << 20, 64 << 20, 100),
                HttpAccessPolicy.allowAll()));
    server.serve(
        methods,
        request -> {
          var response = router.handle(request);
          if ("http1".equals(request.headers().get("host"))) {
            http1Dispatched.release();
          }
          return response;
        });
    resources.add(server);
    return mode == ListenerMode.HTTP ? httpPort : server.ports().get(0);
  }

  private ByteString readData() {
    handled.incrementAndGet();
    return ByteString.EMPTY;
  }

  private ServerCall.Listener<RawRequest> respondOnce(
      ServerCall<RawRequest, ByteString> call, Metadata headers) {
    ByteString response = readData();
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(RawRequest message) {
        call.sendHeaders(new Metadata());
        call.sendMessage(response);
        call.close(Status.OK, new Metadata());
      }
    };
  }
}
