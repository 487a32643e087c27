package io.tidemark.ctl.client;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import java.io.FileNotFoundException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC channel to one or more endpoints that lives for the duration of a command. RPCs block the
 * calling thread and fail with {@link io.grpc.StatusRuntimeException}.
 */
public final class ClusterConnection implements AutoCloseable {
  static {
    NameResolverRegistry.getDefaultRegistry().register(new EndpointResolverProvider());
  }

  /**
   * A fresh token that is rejected within this time has not expired, so another refresh would not
   * help.
   */
  private static final long IMMEDIATE_REJECTION_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final ManagedChannel managedChannel;
  private final @Nullable TokenAuthInterceptor authInterceptor;
  private final Channel channel;
  private final Duration timeout;

  private ClusterConnection(
      ManagedChannel managedChannel,
      @Nullable TokenAuthInterceptor authInterceptor,
      Duration timeout) {
    this.managedChannel = managedChannel;
    this.authInterceptor = authInterceptor;
    this.channel =
        authInterceptor == null
            ? managedChannel
            : ClientInterceptors.intercept(managedChannel, authInterceptor);
    this.timeout = timeout;
  }

  /**
   * Opens a channel that uses the first reachable endpoint. The channel connects lazily, unless a
   * user must be authenticated.
   */
  public static ClusterConnection open(GlobalOptions options, List<ClientEndpoint> endpoints) {
    return open(options, endpoints, Duration.ZERO);
  }

  /**
   * Like {@link #open}, but waits while no endpoint is listening. As with etcdctl, a script can
   * then use a member that it has just started.
   */
  public static ClusterConnection openWhenListening(
      GlobalOptions options, List<ClientEndpoint> endpoints) {
    return open(options, endpoints, options.dialTimeout());
  }

  private static ClusterConnection open(
      GlobalOptions options, List<ClientEndpoint> endpoints, Duration maxWait) {
    options.validateForConnection();
    Duration timeout = options.commandTimeout();
    List<NettyChannelBuilder> builders = channelBuilders(options, endpoints);
    ManagedChannel channel = builders.get(0).build();
    Deadline deadline = Deadline.after(maxWait.toNanos(), TimeUnit.NANOSECONDS);
    for (int i = 1; !deadline.isExpired() && isDown(channel, deadline); i++) {
      channel.shutdownNow(); // a new channel resolves and connects again, without gRPC's backoff
      LockSupport.parkNanos(RETRY_BACKOFF_NANOS);
      channel = builders.get(i % builders.size()).build();
    }
    return new ClusterConnection(channel, authenticate(channel, options, timeout), timeout);
  }

  /** Returns a builder for each socket type. */
  private static List<NettyChannelBuilder> channelBuilders(
      GlobalOptions options, List<ClientEndpoint> endpoints) {
    boolean tls = options.usesTls(endpoints.get(0));
    Map<Boolean, List<ClientEndpoint>> byType = new LinkedHashMap<>();
    for (ClientEndpoint endpoint : endpoints) {
      if (options.usesTls(endpoint) != tls) {
        throw CommandException.badArguments("cannot mix TLS and plaintext endpoints");
      }
      byType.computeIfAbsent(endpoint.isUnix(), unix -> new ArrayList<>()).add(endpoint);
    }
    return byType.values().stream().map(group -> channelBuilder(options, group, tls)).toList();
  }

  private static NettyChannelBuilder channelBuilder(
      GlobalOptions options, List<ClientEndpoint> endpoints, boolean tls) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(EndpointResolverProvider.target(endpoints))
            .maxInboundMessageSize(
                options.maxRecvBytes > 0 ? options.maxRecvBytes : Integer.MAX_VALUE)
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) options.dialTimeout().toMillis());
    if (endpoints.get(0).isUnix()) {
      useUnixSockets(builder);
    }
    configureKeepalive(builder, options);
    if (!options.authToken.isEmpty()) {
      Metadata headers = new Metadata();
      headers.put(TokenAuthInterceptor.TOKEN, options.authToken);
      builder.intercept(MetadataUtils.newAttachHeadersInterceptor(headers));
    }
    if (tls) {
      builder.sslContext(ClientSslContextFactory.forGrpc(options));
    } else {
      builder.usePlaintext();
    }
    if (!options.discoverySrv.isEmpty() && !options.insecureDiscovery) {
      builder.overrideAuthority(options.discoverySrv); // a forged record could name any host
    }
    return builder;
  }

  private static void configureKeepalive(NettyChannelBuilder builder, GlobalOptions options) {
    long time = GoFormat.parseDuration("--keepalive-time", options.keepaliveTime).toNanos();
    long wait = GoFormat.parseDuration("--keepalive-timeout", options.keepaliveTimeout).toNanos();
    if (time > 0 && wait > 0) {
      builder
          .keepAliveTime(time, TimeUnit.NANOSECONDS)
          .keepAliveTimeout(wait, TimeUnit.NANOSECONDS);
    }
  }

  private static void useUnixSockets(NettyChannelBuilder builder) {
    if (!Epoll.isAvailable()) {
      throw CommandException.badFeature("Unix socket endpoints need Linux; use a TCP endpoint");
    }
    builder
        .channelType(EpollDomainSocketChannel.class)
        .eventLoopGroup(UnixEventLoop.GROUP)
        .withOption(ChannelOption.SO_KEEPALIVE, null); // avoids a Netty warning
  }

  /** Holds one daemon thread, which starts with the first connection to a Unix socket. */
  private static final class UnixEventLoop {
    static final EventLoopGroup GROUP =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory("tidemark-ctl-unix", true), EpollIoHandler.newFactory());
  }

  /** Connects, and returns whether that failed because nothing listens. */
  private static boolean isDown(ManagedChannel channel, Deadline deadline) {
    ConnectivityState state = channel.getState(true);
    while (state == ConnectivityState.IDLE || state == ConnectivityState.CONNECTING) {
      CountDownLatch changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      if (!Uninterruptibles.awaitUninterruptibly(
          changed, deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS)) {
        return false;
      }
      state = channel.getState(true);
    }
    if (state != ConnectivityState.TRANSIENT_FAILURE) {
      return false;
    }
    // Only a call reveals the cause. In this state it fails without being sent.
    try {
      var unused =
          MaintenanceGrpc.newBlockingStub(channel)
              .withDeadline(deadline)
              .status(StatusRequest.getDefaultInstance());
      return false;
    } catch (StatusRuntimeException error) {
      // A Unix socket does not exist until its member listens.
      return error.getCause() instanceof ConnectException
          || error.getCause() instanceof FileNotFoundException;
    }
  }

  /**
   * Authenticates the user. Returns null if no user or a token was given, or authentication is
   * disabled.
   */
  private static @Nullable TokenAuthInterceptor authenticate(
      ManagedChannel managedChannel, GlobalOptions options, Duration timeout) {
    String user = options.loginName();
    if (user == null) {
      return null;
    }
    try {
      return new TokenAuthInterceptor(managedChannel, user, options.userPassword(), timeout);
    } catch (StatusRuntimeException error) {
      if (EtcdError.AUTH_NOT_ENABLED.message().equals(error.getStatus().getDescription())) {
        return null;
      }
      managedChannel.shutdownNow();
      throw error;
    }
  }

  /** Returns the channel. It applies no deadline; see {@link #withCommandTimeout}. */
  public Channel channel() {
    return channel;
  }

  /** Returns the stub with a deadline of {@code --command-timeout} from now. */
  public <S extends AbstractStub<S>> S withCommandTimeout(S stub) {
    return stub.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  // The following stubs have that deadline, so get a new one for each RPC.

  public KVGrpc.KVBlockingStub kv() {
    return withCommandTimeout(KVGrpc.newBlockingStub(channel));
  }

  public LeaseGrpc.LeaseBlockingStub lease() {
    return withCommandTimeout(LeaseGrpc.newBlockingStub(channel));
  }

  public MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
    return withCommandTimeout(MaintenanceGrpc.newBlockingStub(channel));
  }

  public ClusterGrpc.ClusterBlockingStub cluster() {
    return withCommandTimeout(ClusterGrpc.newBlockingStub(channel));
  }

  public AuthGrpc.AuthBlockingStub auth() {
    return withCommandTimeout(AuthGrpc.newBlockingStub(channel));
  }

  public ConsoleGrpc.ConsoleBlockingStub console() {
    return withCommandTimeout(ConsoleGrpc.newBlockingStub(channel));
  }

  /**
   * Runs an RPC, and repeats it with a new auth token if the server rejects the token as invalid or
   * outdated. Gives up if a new token is rejected within a second. For commands that may outlive
   * their token.
   */
  public <T> T callWithTokenRefresh(Supplier<T> call) {
    for (boolean refreshed = false; ; refreshed = true) {
      long startNanos = System.nanoTime();
      try {
        return call.get();
      } catch (StatusRuntimeException error) {
        boolean rejectedImmediately = System.nanoTime() - startNanos < IMMEDIATE_REJECTION_NANOS;
        if (authInterceptor == null
            || !EtcdError.isTokenRejected(error.getStatus().getDescription())
            || (refreshed && rejectedImmediately)) {
          throw error;
        }
        authInterceptor.refreshToken();
      }
    }
  }

  /**
   * Runs an idempotent RPC like {@link #callWithTokenRefresh}, and also retries transient failures
   * such as a broken connection. For commands that must survive a member restart.
   *
   * @param shouldRetry evaluated after each transient failure; if it returns false, the failure is
   *     thrown
   */
  public <T> T callWithRetry(BooleanSupplier shouldRetry, Supplier<T> call) {
    while (true) {
      try {
        return callWithTokenRefresh(call);
      } catch (StatusRuntimeException error) {
        if (!isTransient(error.getStatus())
            || managedChannel.isShutdown()
            || Thread.currentThread().isInterrupted()
            || !shouldRetry.getAsBoolean()) {
          throw error;
        }
      }
      // Reconnect now: gRPC's backoff grows to two minutes, which is longer than most lease TTLs.
      managedChannel.resetConnectBackoff();
      LockSupport.parkNanos(RETRY_BACKOFF_NANOS);
    }
  }

  private static boolean isTransient(Status status) {
    return switch (status.getCode()) {
      // A stream that the server resets ends with CANCELLED or INTERNAL.
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, INTERNAL -> true;
      // As in etcd, the Lock and Election services report every error as UNKNOWN, so recognize the
      // UNAVAILABLE errors by their message.
      case UNKNOWN ->
          Arrays.stream(EtcdError.values())
              .filter(error -> error.code() == Status.Code.UNAVAILABLE.value())
              .anyMatch(error -> error.message().equals(status.getDescription()));
      default -> false;
    };
  }

  /**
   * Throws if a watch was canceled because its token was rejected, so that {@link
   * #callWithTokenRefresh} authenticates again.
   */
  public void throwIfTokenRejected(String cancelReason) {
    if (authInterceptor != null && EtcdError.isTokenRejected(cancelReason)) {
      throw Status.UNAUTHENTICATED.withDescription(cancelReason).asRuntimeException();
    }
  }

  @Override
  public void close() {
    managedChannel.shutdownNow();
  }
}
