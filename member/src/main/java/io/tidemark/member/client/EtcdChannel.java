package io.tidemark.member.client;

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
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.clusterconfig.tls.ClientTls;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.clusterconfig.types.Urls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC channel to one client URL, whose calls require a leader. Otherwise a watch on a
 * partitioned member would stay open without ever receiving events.
 *
 * <p>Thread-safe. Methods throw {@link StatusRuntimeException}.
 */
public final class EtcdChannel implements AutoCloseable {
  private final ManagedChannel connection;
  private final Channel anonymous;
  private volatile Channel channel;
  private @Nullable EventLoopGroup unixEventLoop;

  /**
   * The times of a connection. Zero disables each, or selects gRPC's default.
   *
   * @param keepaliveTime the idle time before an HTTP/2 ping
   */
  public record Timeouts(Duration dial, Duration keepaliveTime, Duration keepaliveTimeout) {}

  /**
   * Resolves the endpoint's host, which blocks. The first request establishes the connection.
   *
   * @param round the number of earlier attempts; each attempt uses the next address of the host
   */
  public EtcdChannel(URI endpoint, int round, SslContext tls, Timeouts timeouts) {
    NettyChannelBuilder builder =
        newBuilder(endpoint, round)
            .maxInboundMessageSize(4 * MemberLimits.MAX_REQUEST_BYTES_LIMIT)
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                (int) Math.min(Integer.MAX_VALUE, timeouts.dial.toMillis()));
    if (timeouts.keepaliveTime.toMillis() > 0) {
      builder.keepAliveTime(timeouts.keepaliveTime.toMillis(), TimeUnit.MILLISECONDS);
    }
    if (timeouts.keepaliveTimeout.toMillis() > 0) {
      builder.keepAliveTimeout(timeouts.keepaliveTimeout.toMillis(), TimeUnit.MILLISECONDS);
    }
    builder.directExecutor();
    this.connection =
        (Urls.isTls(endpoint) ? builder.sslContext(tls) : builder.usePlaintext()).build();
    this.anonymous = withHeader(connection, "hasleader", "true");
    this.channel = anonymous;
  }

  private NettyChannelBuilder newBuilder(URI endpoint, int round) {
    if (!Urls.isUnix(endpoint)) {
      return NettyChannelBuilder.forAddress(resolve(HostPort.of(endpoint), round))
          .overrideAuthority(endpoint.getRawAuthority());
    }
    unixEventLoop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("tidemark-unix-client", true), EpollIoHandler.newFactory());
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

  /**
   * Builds a client's TLS context. Blocks on file I/O.
   *
   * @param verify whether to check the server's certificate
   * @param caFile null for the CAs of the operating system
   */
  public static SslContext tls(
      boolean verify, @Nullable Path caFile, @Nullable Path certFile, @Nullable Path keyFile)
      throws IOException, GeneralSecurityException {
    return tls(
        verify
            ? ClientTls.trustManager(caFile)
            : InsecureTrustManagerFactory.INSTANCE.getTrustManagers()[0],
        certFile == null || keyFile == null ? null : ClientTls.keyManager(certFile, keyFile));
  }

  /**
   * Builds a client's TLS context.
   *
   * @param key null to present no certificate
   */
  public static SslContext tls(TrustManager trust, @Nullable KeyManager key) throws IOException {
    SslContextBuilder builder = GrpcSslContexts.forClient().trustManager(trust);
    return (key == null ? builder : builder.keyManager(key)).build();
  }

  /** Obtains a new token for later requests, unless the cluster has no authentication. Blocks. */
  public void authenticate(String user, String password, Deadline deadline) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    try {
      String token =
          AuthGrpc.newBlockingStub(anonymous)
              .withDeadline(deadline)
              .authenticate(request)
              .getToken();
      channel = withHeader(anonymous, "token", token);
    } catch (StatusRuntimeException e) {
      if (!EtcdError.AUTH_NOT_ENABLED.message().equals(e.getStatus().getDescription())) {
        throw e;
      }
    }
  }

  /** Returns the channel. Its callbacks run on an event loop, and must not block. */
  public Channel channel() {
    return channel;
  }

  /** Returns a channel whose calls carry one more header. */
  public static Channel withHeader(Channel channel, String name, String value) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Override
  public void close() {
    connection.shutdownNow();
    if (unixEventLoop != null) {
      var unused = unixEventLoop.shutdownGracefully();
    }
  }
}
