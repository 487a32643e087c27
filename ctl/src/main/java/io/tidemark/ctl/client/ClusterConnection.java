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
  private static final long AT_ONCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ManagedChannel managed;
  private final @Nullable TokenAuthInterceptor login;
  private final Channel channel;
  private final Duration timeout;

  private ClusterConnection(
      ManagedChannel managed, @Nullable TokenAuthInterceptor login, Duration timeout) {
    this.managed = managed;
    this.login = login;
    this.channel = login == null ? managed : ClientInterceptors.intercept(managed, login);
    this.timeout = timeout;
  }

  /** Opens a channel that uses the first endpoint that answers; connecting itself is lazy. */
  public static ClusterConnection open(GlobalOptions options, List<ClientEndpoint> endpoints) {
    boolean tls = options.wantsTls(endpoints.get(0));
    for (ClientEndpoint endpoint : endpoints) {
      if (options.wantsTls(endpoint) != tls) {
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
      builder.sslContext(ClientSslContextFactory.forCalls(options));
    } else {
      builder.usePlaintext();
    }
    ManagedChannel managed = builder.build();
    Duration timeout = GoFormat.parseDuration("--command-timeout", options.commandTimeout);
    return new ClusterConnection(managed, login(managed, options, timeout), timeout);
  }

  /** Without authentication there are no tokens, and none is needed. */
  private static @Nullable TokenAuthInterceptor login(
      ManagedChannel managed, GlobalOptions options, Duration timeout) {
    String user = options.userName();
    if (user == null) {
      return null;
    }
    try {
      return new TokenAuthInterceptor(managed, user, options.userPassword(), timeout);
    } catch (StatusRuntimeException refused) {
      if (EtcdError.AUTH_NOT_ENABLED.message().equals(refused.getStatus().getDescription())) {
        return null;
      }
      managed.shutdownNow();
      throw refused;
    }
  }

  /** For calls without a deadline. */
  public Channel channel() {
    return channel;
  }

  /** The stub with the command's time-out, counted from now. */
  public <S extends AbstractStub<S>> S limited(S stub) {
    return stub.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Makes a call for a command that may outlive its token: again, with a new one, whenever the old
   * one has ended meanwhile.
   */
  public <T> T lasting(Supplier<T> call) {
    for (boolean renewed = false; ; renewed = true) {
      long began = System.nanoTime();
      try {
        return call.get();
      } catch (StatusRuntimeException refused) {
        boolean atOnce = System.nanoTime() - began < AT_ONCE_NANOS;
        if (login == null || !TokenAuthInterceptor.hasEnded(refused) || (renewed && atOnce)) {
          throw refused;
        }
        login.renew();
      }
    }
  }

  @Override
  public void close() {
    managed.shutdownNow();
  }
}
