package io.tidemark.server.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import com.google.protobuf.Int64Value;
import com.google.protobuf.MessageLite;
import com.google.protobuf.StringValue;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.lite.ProtoLiteUtils;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.TransportLimits;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.rpc.CallFilter;
import io.tidemark.server.rpc.CallInterceptors;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.transport.TransportConfig.Keepalive;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * A {@link TransportServer} with stub gRPC methods and HTTP handlers, for testing the transport.
 */
final class TestTransportServer implements AutoCloseable {
  static final int MAX_MESSAGE_BYTES = 2 * 1024 * 1024;

  static final MethodDescriptor<BytesValue, BytesValue> ECHO =
      method("Echo", MethodType.UNARY, BytesValue.getDefaultInstance());
  static final MethodDescriptor<BytesValue, BytesValue> ECHO_IN_PARTS =
      method("EchoInParts", MethodType.UNARY, BytesValue.getDefaultInstance());
  static final MethodDescriptor<StringValue, BytesValue> FAIL =
      method("Fail", MethodType.UNARY, StringValue.getDefaultInstance());
  static final MethodDescriptor<Int64Value, BytesValue> BIG =
      method("Big", MethodType.UNARY, Int64Value.getDefaultInstance());
  static final MethodDescriptor<BytesValue, BytesValue> NEVER =
      method("Never", MethodType.UNARY, BytesValue.getDefaultInstance());
  static final MethodDescriptor<BytesValue, BytesValue> ECHO_STREAM =
      method("EchoStream", MethodType.BIDI_STREAMING, BytesValue.getDefaultInstance());

  /** Echoes too, but the transport treats it as long-lived. */
  static final MethodDescriptor<BytesValue, BytesValue> WATCH =
      ECHO_STREAM.toBuilder().setFullMethodName("etcdserverpb.Watch/Watch").build();

  static final MethodDescriptor<BytesValue, BytesValue> FLOOD =
      method("Flood", MethodType.BIDI_STREAMING, BytesValue.getDefaultInstance());

  /** The minimum interval between client pings; short to keep the tests fast. */
  static final Duration MIN_PING_INTERVAL = Duration.ofMillis(50);

  static final Keepalive DEFAULT_KEEPALIVE =
      new Keepalive(Duration.ofSeconds(5), Duration.ofHours(2), Duration.ofSeconds(20));

  /** Whether connections use plaintext or TLS. */
  enum Wire {
    PLAIN,
    TLS
  }

  private final Wire wire;

  /** Calls to NEVER in order of arrival. */
  final BlockingQueue<Responder> pendingReplies = new LinkedBlockingQueue<>();

  /** Open ECHO_STREAM calls. */
  final BlockingQueue<OpenStream> streams = new LinkedBlockingQueue<>();

  /** Responses to {@code /slow} requests, for the test to complete. */
  final BlockingQueue<CompletableFuture<ServerHttpResponse>> pendingHttpResponses =
      new LinkedBlockingQueue<>();

  final AtomicLong floodBytes = new AtomicLong();
  final TransportServer transport;

  /** Whether a call's client is the user that its {@code authorization} header names. */
  volatile boolean authEnabled;

  /** The server side of one ECHO_STREAM call. */
  static final class OpenStream extends ServerCall.Listener<RawRequest> {
    final ServerCall<RawRequest, ByteString> call;
    final CompletableFuture<Void> halfClosed = new CompletableFuture<>();
    final CompletableFuture<Void> cancelled = new CompletableFuture<>();

    OpenStream(ServerCall<RawRequest, ByteString> call) {
      this.call = call;
    }

    @Override
    public void onMessage(RawRequest message) {
      call.sendMessage(message.bytes());
      call.request(1);
    }

    @Override
    public void onHalfClose() {
      halfClosed.complete(null);
    }

    @Override
    public void onCancel() {
      cancelled.complete(null);
    }
  }

  private TestTransportServer(Wire wire, TransportConfig config) throws IOException {
    this.wire = wire;
    ClientRegistry clients = new ClientRegistry();
    CallClassifier classifier =
        (headers, attributes, requested) -> {
          if (!authEnabled) {
            return CallClassifier.BY_CONNECTION.classify(headers, attributes, requested);
          }
          String user =
              headers.get(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER));

          return new CallClassifier.Classification(
              user == null ? clients.anonymous() : clients.user(user, name -> true),
              () -> requested);
        };
    MethodRegistry methodRegistry =
        new MethodRegistry(
                MAX_MESSAGE_BYTES,
                64 << 20,
                clients,
                CallInterceptors.unobserved(
                    ReadinessGate.alreadyOpen(), CallFilter.ALLOW_ALL, classifier))
            .add(ECHO, (request, responder) -> responder.sendAndClose(request.toByteString()))
            .add(
                FAIL,
                (request, responder) ->
                    responder.fail(Status.FAILED_PRECONDITION.withDescription(request.getValue())))
            .add(BIG, (request, responder) -> responder.sendAndClose(zeros(request)))
            .add(ECHO_IN_PARTS, TestTransportServer::echoInParts)
            .add(NEVER, (request, responder) -> pendingReplies.add(responder))
            .addClientStreaming(ECHO_STREAM, (call, headers) -> openStream(call))
            .addClientStreaming(WATCH, (call, headers) -> openStream(call))
            .addClientStreaming(FLOOD, (call, headers) -> new Flood(call));
    transport = TransportServer.listen(config);
    transport.serve(methodRegistry, this::handleHttp);
  }

  static TestTransportServer open(Wire wire) throws IOException {
    return open(
        wire, new Keepalive(MIN_PING_INTERVAL, Duration.ofHours(2), Duration.ofSeconds(20)));
  }

  static TestTransportServer open(Wire wire, Keepalive keepalive) throws IOException {
    return new TestTransportServer(
        wire,
        wire == Wire.TLS
            ? config("https://127.0.0.1:0", TestTlsFiles.server(), keepalive)
            : config("http://127.0.0.1:0", null, keepalive));
  }

  static TestTransportServer tls(TlsConfig files) throws IOException {
    return new TestTransportServer(
        Wire.TLS, config("https://127.0.0.1:0", files, DEFAULT_KEEPALIVE));
  }

  /** Opens a plaintext server with the given limits. */
  static TestTransportServer open(TransportLimits limits, TransportConfig.Timeouts timeouts)
      throws IOException {
    return new TestTransportServer(
        Wire.PLAIN, config("http://127.0.0.1:0", null, DEFAULT_KEEPALIVE, limits, timeouts));
  }

  private static TransportConfig config(String url, @Nullable TlsConfig tls, Keepalive keepalive) {
    return config(
        url,
        tls,
        keepalive,
        TransportLimits.forProcess(
            MemoryBudget.divide(
                Long.MAX_VALUE, MemoryBudget.Heap.current(), MemoryBudget.maxDirectBytes())),
        TransportConfig.Timeouts.defaults());
  }

  private static TransportConfig config(
      String url,
      @Nullable TlsConfig tls,
      Keepalive keepalive,
      TransportLimits limits,
      TransportConfig.Timeouts timeouts) {
    return new TransportConfig(
        "probe",
        List.of(URI.create(url)),
        List.of(),
        tls,
        MAX_MESSAGE_BYTES,
        Integer.MAX_VALUE,
        keepalive,
        timeouts,
        limits,
        HttpAccessPolicy.allowAll());
  }

  /** Takes this much of the pool for a client without a network connection. */
  ConnectionMemory hold(long bytes) {
    ConnectionMemory others =
        transport.pool().open(new ClientAccount("others"), GlobalEventExecutor.INSTANCE, () -> {});
    others.charge(bytes);
    return others;
  }

  int port() {
    return transport.ports().get(0);
  }

  NettyChannelBuilder client() throws IOException {
    NettyChannelBuilder client =
        NettyChannelBuilder.forAddress("localhost", port())
            .maxInboundMessageSize(Integer.MAX_VALUE);
    return wire == Wire.PLAIN
        ? client.usePlaintext()
        : client.sslContext(
            GrpcSslContexts.forClient().trustManager(TestTlsFiles.file("ca.crt").toFile()).build());
  }

  HttpClient http(HttpClient.Version version) throws Exception {
    return HttpClient.newBuilder()
        .version(version)
        .sslContext(TestTlsFiles.clientContext())
        .build();
  }

  URI uri(String path) {
    return URI.create((wire == Wire.TLS ? "https" : "http") + "://localhost:" + port() + path);
  }

  /**
   * Opens a socket for writing raw bytes.
   *
   * @param protocol the ALPN protocol to offer over TLS
   */
  Socket connect(String protocol) throws Exception {
    return connect(wire, port(), protocol);
  }

  static Socket connect(Wire wire, int port, String protocol) throws Exception {
    InetAddress host = InetAddress.getLoopbackAddress();
    if (wire == Wire.PLAIN) {
      return new Socket(host, port);
    }
    SSLSocket socket =
        (SSLSocket) TestTlsFiles.clientContext().getSocketFactory().createSocket(host, port);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {protocol});
    socket.setSSLParameters(parameters);
    socket.startHandshake();
    return socket;
  }

  @Override
  public void close() {
    transport.close();
  }

  static void stop(ManagedChannel channel) {
    channel.shutdownNow();
  }

  private ServerCall.Listener<RawRequest> openStream(ServerCall<RawRequest, ByteString> call) {
    OpenStream stream = new OpenStream(call);
    call.sendHeaders(new Metadata());
    call.request(1);
    streams.add(stream);
    return stream;
  }

  private CompletionStage<ServerHttpResponse> handleHttp(ServerHttpRequest request) {
    if (request.path().equals("/slow")) {
      CompletableFuture<ServerHttpResponse> response = new CompletableFuture<>();
      pendingHttpResponses.add(response);
      return response;
    }
    return CompletableFuture.completedFuture(
        request.path().equals("/hello")
            ? ServerHttpResponse.text(200, "hello " + request.parameters("name"))
            : ServerHttpResponse.notFound());
  }

  private static void echoInParts(BytesValue request, Responder responder) {
    responder.sendInParts(
        request.toByteString(), request.getSerializedSize(), null, responder::complete);
  }

  private static ByteString zeros(Int64Value size) {
    return BytesValue.of(ByteString.copyFrom(new byte[(int) size.getValue()])).toByteString();
  }

  private static <ReqT extends MessageLite> MethodDescriptor<ReqT, BytesValue> method(
      String name, MethodType type, ReqT example) {
    return MethodDescriptor.<ReqT, BytesValue>newBuilder()
        .setFullMethodName("probe.Probe/" + name)
        .setType(type)
        .setRequestMarshaller(ProtoLiteUtils.marshaller(example))
        .setResponseMarshaller(ProtoLiteUtils.marshaller(BytesValue.getDefaultInstance()))
        .build();
  }

  /** Sends 16 KiB messages for as long as the call is ready. */
  private final class Flood extends ServerCall.Listener<RawRequest> {
    private final ServerCall<RawRequest, ByteString> call;
    private final ByteString message = zeros(Int64Value.of(16 * 1024));

    Flood(ServerCall<RawRequest, ByteString> call) {
      this.call = call;
      call.sendHeaders(new Metadata());
    }

    @Override
    public void onReady() {
      while (call.isReady()) {
        call.sendMessage(message);
        floodBytes.addAndGet(message.size());
      }
    }
  }
}
