package io.tidemark.raftcore.ratis.transport;

import io.tidemark.raftcore.ratis.workaround.GrpcChannelConfigurator;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollChannelOption;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollDomainSocketChannel;
import org.apache.ratis.util.NettyUtils;
import org.jspecify.annotations.Nullable;

/**
 * Sends the calls of one gRPC channel over a Unix socket if its peer listens on one. Calls to TCP
 * peers pass through unchanged.
 *
 * <p>Ratis builds its channels for TCP, and a channel's socket type cannot be changed later, so
 * Ratis could not reach such a peer. The first call to a Unix peer therefore builds a second
 * channel from the same builder, with the same target, TLS context and limits. The second channel
 * has one event loop, and closes with the first channel's name resolver. Thread-safe; never blocks.
 */
final class UnixSocketRedirectInterceptor implements ClientInterceptor {
  private static final NameResolver.Args.Key<UnixSocketRedirectInterceptor> REDIRECT =
      NameResolver.Args.Key.create("tidemark-unix-redirect");

  /**
   * Marks a call as already redirected, because the Unix socket channel has this interceptor too
   * and must not redirect it again.
   */
  private static final CallOptions.Key<Boolean> REDIRECTED =
      CallOptions.Key.createWithDefault("tidemark-unix-redirected", false);

  private final NettyChannelBuilder builder;
  private volatile @Nullable Target target;

  private UnixSocketRedirectInterceptor(NettyChannelBuilder builder) {
    this.builder = builder;
  }

  /**
   * Adds the interceptor to a channel. It must be added last, so that the other interceptors see
   * each call once.
   */
  static void install(ManagedChannelBuilder<?> builder) {
    if (Epoll.isAvailable()) {
      UnixSocketRedirectInterceptor redirect =
          new UnixSocketRedirectInterceptor(GrpcChannelConfigurator.nettyBuilder(builder));
      builder.setNameResolverArg(REDIRECT, redirect).intercept(redirect);
    }
  }

  /**
   * Attaches a channel's new name resolver to that channel's interceptor.
   *
   * @param usesUnixSockets tests whether the peer currently listens on Unix sockets
   * @return the target, to be closed when the resolver shuts down, or null if the channel has no
   *     such interceptor
   */
  static @Nullable Target attach(NameResolver.Args args, BooleanSupplier usesUnixSockets) {
    UnixSocketRedirectInterceptor redirect = args.getArg(REDIRECT);
    if (redirect == null) {
      return null;
    }
    Target attached = redirect.new Target(usesUnixSockets);
    redirect.target = attached;
    return attached;
  }

  @Override
  public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
      MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
    Target current = target;
    if (current == null
        || options.getOption(REDIRECTED)
        || !current.usesUnixSockets.getAsBoolean()) {
      return next.newCall(method, options);
    }
    ManagedChannel channel = current.channel();
    if (channel == null) {
      return next.newCall(method, options);
    }
    // Callers see only the TCP channel and cannot reset the Unix socket channel's reconnect
    // backoff, so reset it here.
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
    return channel.newCall(method, options.withOption(REDIRECTED, true));
  }

  /**
   * Holds the Unix socket channel to one peer. The channel is built on first use and closed with
   * the TCP channel's name resolver.
   */
  final class Target {
    private final BooleanSupplier usesUnixSockets;
    private @Nullable EventLoopGroup loop;
    private @Nullable ManagedChannel channel;
    private boolean closed;

    private Target(BooleanSupplier usesUnixSockets) {
      this.usesUnixSockets = usesUnixSockets;
    }

    private synchronized @Nullable ManagedChannel channel() {
      if (channel == null && !closed) {
        loop = NettyUtils.newEventLoopGroup("tidemark-peer-unix", 1, true);
        channel =
            builder
                .channelType(EpollDomainSocketChannel.class)
                .eventLoopGroup(loop)
                // Unset the TCP options, or Netty would log warnings.
                .withOption(ChannelOption.SO_KEEPALIVE, null)
                .withOption(EpollChannelOption.TCP_USER_TIMEOUT, null)
                // Give the new channel's resolver a dummy interceptor to attach to, or it would
                // replace this Target.
                .setNameResolverArg(REDIRECT, new UnixSocketRedirectInterceptor(builder))
                .build();
      }
      return channel;
    }

    /** Cancels the redirected calls. */
    void close() {
      ManagedChannel opened;
      EventLoopGroup started;
      synchronized (this) {
        closed = true;
        opened = channel;
        started = loop;
      }
      if (opened != null && started != null) {
        opened.shutdownNow();
        var unused = started.shutdownGracefully(200, 2000, TimeUnit.MILLISECONDS);
      }
    }
  }
}
