package io.tidemark.ctl.client;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.NameResolverRegistry;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.AbstractStub;
import io.netty.channel.ChannelOption;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A channel to some endpoints, closed at the end of the command. Calls block the main thread and
 * fail with gRPC's {@link io.grpc.StatusRuntimeException}.
 */
public final class ClusterConnection implements AutoCloseable {
  static {
    NameResolverRegistry.getDefaultRegistry().register(new EndpointResolverProvider());
  }

  /** Who is refused so soon with a new token isn't refused for its age. */
  private static final long IMMEDIATE_REJECTION_NANOS = TimeUnit.SECONDS.toNanos(1);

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

  /** Opens a channel that uses the first endpoint that answers; connecting itself is lazy. */
  public static ClusterConnection open(GlobalOptions options, List<ClientEndpoint> endpoints) {
    boolean tls = options.usesTls(endpoints.get(0));
    for (ClientEndpoint clientEndpoint : endpoints) {
      if (options.usesTls(clientEndpoint) != tls) {
        throw CommandException.badArguments("endpoints mix TLS and plain text");
      }
    }
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(EndpointResolverProvider.target(endpoints))
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .withOption(
                ChannelOption.CONNECT_TIMEOUT_MILLIS,
                (int) GoFormat.parseDuration("--dial-timeout", options.dialTimeout).toMillis());
    if (tls) {
      builder.sslContext(ClientSslContextFactory.forGrpc(options));
    } else {
      builder.usePlaintext();
    }
    ManagedChannel managedChannel = builder.build();
    Duration timeout = GoFormat.parseDuration("--command-timeout", options.commandTimeout);
    return new ClusterConnection(
        managedChannel, authenticate(managedChannel, options, timeout), timeout);
  }

  /** Without authentication there are no tokens, and none is needed. */
  private static @Nullable TokenAuthInterceptor authenticate(
      ManagedChannel managedChannel, GlobalOptions options, Duration timeout) {
    String user = options.userName();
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

  /** For calls without a deadline. */
  public Channel channel() {
    return channel;
  }

  /** The stub with the command's time-out, counted from now. */
  public <S extends AbstractStub<S>> S withCommandTimeout(S stub) {
    return stub.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Makes a call for a command that may outlive its token: again, with a new one, whenever the old
   * one has ended meanwhile.
   */
  public <T> T callWithTokenRefresh(Supplier<T> call) {
    for (boolean refreshed = false; ; refreshed = true) {
      long startNanos = System.nanoTime();
      try {
        return call.get();
      } catch (StatusRuntimeException error) {
        boolean rejectedImmediately = System.nanoTime() - startNanos < IMMEDIATE_REJECTION_NANOS;
        if (authInterceptor == null
            || !TokenAuthInterceptor.isTokenRejected(error)
            || (refreshed && rejectedImmediately)) {
          throw error;
        }
        authInterceptor.refreshToken();
      }
    }
  }

  @Override
  public void close() {
    managedChannel.shutdownNow();
  }
}
