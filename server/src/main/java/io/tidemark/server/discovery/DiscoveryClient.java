package io.tidemark.server.discovery;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.clusterconfig.DiscoveryConfig;
import io.tidemark.clusterconfig.tls.ClientTls;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.mvcc.model.KeyRange;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC client for one endpoint of the discovery service. Not thread-safe. Methods block, do not
 * retry, and throw {@link StatusRuntimeException} on failure. They preserve the thread's interrupt
 * status.
 */
final class DiscoveryClient implements AutoCloseable {
  private final DiscoveryConfig config;
  private final ManagedChannel connection;
  private Channel channel;
  private @Nullable EventLoopGroup unixEventLoop;

  /** Added to the deadline of the first request, which also establishes the connection. */
  private Duration dialAllowance;

  /**
   * Resolves the endpoint's host. The connection is established by the first request.
   *
   * @param round the number of earlier attempts; each attempt uses the next address of the host
   */
  DiscoveryClient(DiscoveryConfig config, URI endpoint, int round, SslContext tls) {
    NettyChannelBuilder builder =
        newBuilder(endpoint, round)
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                (int) Math.min(Integer.MAX_VALUE, config.dialTimeout().toMillis()));
    if (config.keepaliveTime().toMillis() > 0) {
      builder.keepAliveTime(config.keepaliveTime().toMillis(), MILLISECONDS);
    }
    if (config.keepaliveTimeout().toMillis() > 0) {
      builder.keepAliveTimeout(config.keepaliveTimeout().toMillis(), MILLISECONDS);
    }
    this.config = config;
    this.connection =
        (Urls.isTls(endpoint) ? builder.sslContext(tls) : builder.usePlaintext()).build();
    // Require a leader; otherwise a watch on a partitioned member would stay open without ever
    // receiving events.
    this.channel = withHeader(connection, "hasleader", "true");
    this.dialAllowance = config.dialTimeout();
  }

  private NettyChannelBuilder newBuilder(URI endpoint, int round) {
    if (!Urls.isUnix(endpoint)) {
      return NettyChannelBuilder.forAddress(resolve(HostPort.of(endpoint), round))
          .overrideAuthority(endpoint.getRawAuthority());
    }
    unixEventLoop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("tidemark-discovery", true), EpollIoHandler.newFactory());
    return NettyChannelBuilder.forAddress(new DomainSocketAddress(Urls.address(endpoint)))
        .overrideAuthority(Urls.serverName(endpoint))
        .channelType(EpollDomainSocketChannel.class)
        .eventLoopGroup(unixEventLoop)
        .withOption(ChannelOption.SO_KEEPALIVE, null); // avoids a Netty warning
  }

  /**
   * Resolves the host directly, because gRPC's resolver rejects host names with an underscore,
   * which container networks use.
   */
  private static InetSocketAddress resolve(HostPort endpoint, int round) {
    try {
      InetAddress[] addresses = InetAddress.getAllByName(endpoint.host());
      byte[] address = addresses[round % addresses.length].getAddress();
      return new InetSocketAddress(InetAddress.getByAddress(address), endpoint.port());
    } catch (UnknownHostException e) {
      throw Status.UNAVAILABLE
          .withDescription("cannot resolve " + endpoint.host())
          .asRuntimeException();
    }
  }

  /** Builds the client TLS context from the configured files. */
  static SslContext tls(DiscoveryConfig config) throws IOException {
    SslContextBuilder builder = GrpcSslContexts.forClient();
    Path caFile = config.caFile();
    Path certFile = config.certFile();
    Path keyFile = config.keyFile();
    try {
      if (config.skipTlsVerify()) {
        builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
      } else {
        builder.trustManager(ClientTls.trustManager(caFile));
      }
      if (certFile != null && keyFile != null) {
        builder.keyManager(ClientTls.keyManager(certFile, keyFile));
      }
      return builder.build();
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException(
          "discovery: cannot load the TLS files: "
              + e.getMessage()
              + "; check --discovery-cacert, --discovery-cert and --discovery-key",
          e);
    }
  }

  /**
   * Obtains an auth token for later requests, if a user is configured and the service has
   * authentication enabled.
   */
  void authenticate() {
    if (config.user().isEmpty()) {
      return;
    }
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder()
            .setName(config.user())
            .setPassword(config.password())
            .build();
    try {
      String token =
          AuthGrpc.newBlockingStub(channel)
              .withDeadline(deadline())
              .authenticate(request)
              .getToken();
      channel = withHeader(channel, "token", token);
    } catch (StatusRuntimeException e) {
      if (!EtcdError.AUTH_NOT_ENABLED.message().equals(e.getStatus().getDescription())) {
        throw e;
      }
    }
  }

  RangeResponse get(String key) {
    return kv().range(RangeRequest.newBuilder().setKey(bytes(key)).build());
  }

  RangeResponse getPrefix(String prefix) {
    return kv().range(
            RangeRequest.newBuilder()
                .setKey(bytes(prefix))
                .setRangeEnd(KeyRange.prefix(bytes(prefix)).rangeEnd())
                .build());
  }

  /** Puts a key, unless a key with the prefix was written after {@code revision}. */
  void putIfUnchanged(String key, String value, String prefix, long revision) {
    Compare.Builder unchanged =
        Compare.newBuilder()
            .setKey(bytes(prefix))
            .setRangeEnd(KeyRange.prefix(bytes(prefix)).rangeEnd())
            .setTarget(Compare.CompareTarget.MOD)
            .setResult(Compare.CompareResult.LESS)
            .setModRevision(revision + 1);
    PutRequest.Builder put = PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(unchanged)
            .addSuccess(RequestOp.newBuilder().setRequestPut(put))
            .build();
    var unused = kv().txn(txn);
  }

  /** Waits until a key with the prefix may have changed after {@code revision}. */
  void awaitChange(String prefix, long revision) {
    ChangeObserver observer = new ChangeObserver();
    StreamObserver<WatchRequest> requests = WatchGrpc.newStub(channel).watch(observer);
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(bytes(prefix))
            .setRangeEnd(KeyRange.prefix(bytes(prefix)).rangeEnd())
            .setStartRevision(revision + 1);
    requests.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    try {
      observer.changed.get();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asRuntimeException();
    } finally {
      requests.onError(Status.CANCELLED.asRuntimeException());
    }
  }

  @Override
  public void close() {
    connection.shutdownNow();
    if (unixEventLoop != null) {
      var unused = unixEventLoop.shutdownGracefully();
    }
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel).withDeadline(deadline());
  }

  private Deadline deadline() {
    Duration timeout = config.requestTimeout().plus(dialAllowance);
    dialAllowance = Duration.ZERO;
    return Deadline.after(timeout.toMillis(), MILLISECONDS);
  }

  private static Channel withHeader(Channel channel, String name, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** Completes a future on the first event or compaction of a watch. Called on gRPC threads. */
  private static final class ChangeObserver implements StreamObserver<WatchResponse> {
    final CompletableFuture<Void> changed = new CompletableFuture<>();

    @Override
    public void onNext(WatchResponse response) {
      if (response.getEventsCount() > 0 || response.getCompactRevision() > 0) {
        changed.complete(null);
      } else if (response.getCanceled()) {
        onError(Status.ABORTED.withDescription(response.getCancelReason()).asRuntimeException());
      }
    }

    @Override
    public void onError(Throwable failure) {
      changed.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      onError(Status.UNAVAILABLE.withDescription("watch stream closed").asRuntimeException());
    }
  }
}
