package io.tidemark.raftcore.ratis.transport;

import io.tidemark.raftcore.ratis.workaround.GrpcChannelConfigurator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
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
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.util.NettyUtils;
import org.jspecify.annotations.Nullable;

/**
 * Sends the calls of one gRPC channel over a second channel if the peer's URLs have another scheme
 * than the one that the channel was built for.
 *
 * <p>Ratis builds all its channels for TCP and with one TLS setting, and neither can be changed
 * later. The first call that needs another scheme therefore builds a second channel from the same
 * builder, with the same target, certificates and limits. It closes with the first channel's name
 * resolver. If a peer has URLs of several schemes, a call uses the first whose channel has not
 * failed.
 *
 * <p>After a member update, new calls use the new scheme at once. As in etcd, open streams continue
 * until the peer closes its old listener, so a member keeps replicating until it is restarted.
 * Thread-safe; never blocks.
 */
final class SchemeRedirectInterceptor implements ClientInterceptor {
  private static final NameResolver.Args.Key<SchemeRedirectInterceptor> REDIRECT =
      NameResolver.Args.Key.create("tidemark-scheme-redirect");

  /** The scheme of a second channel. Not set on the first. */
  private static final NameResolver.Args.Key<PeerScheme> SCHEME =
      NameResolver.Args.Key.create("tidemark-scheme");

  /**
   * Marks a call as already redirected, because the second channel has this interceptor too and
   * must not redirect it again.
   */
  private static final CallOptions.Key<Boolean> REDIRECTED =
      CallOptions.Key.createWithDefault("tidemark-scheme-redirected", false);

  /** The default port that gRPC reports for a plaintext channel; for TLS it is 443. */
  private static final int PLAINTEXT_DEFAULT_PORT = 80;

  private final NettyChannelBuilder builder;
  private volatile @Nullable Target target;

  private SchemeRedirectInterceptor(NettyChannelBuilder builder) {
    this.builder = builder;
  }

  /**
   * Adds the interceptor to a channel. It must be added last, so that the other interceptors see
   * each call once.
   */
  static void install(ManagedChannelBuilder<?> builder) {
    SchemeRedirectInterceptor redirect =
        new SchemeRedirectInterceptor(GrpcChannelConfigurator.nettyBuilder(builder));
    builder.setNameResolverArg(REDIRECT, redirect).intercept(redirect);
  }

  /** Returns the scheme that the channel of a name resolver dials. */
  static PeerScheme schemeOf(NameResolver.Args args) {
    PeerScheme scheme = args.getArg(SCHEME);
    return scheme != null
        ? scheme
        : new PeerScheme(false, args.getDefaultPort() != PLAINTEXT_DEFAULT_PORT);
  }

  /**
   * Attaches a channel's new name resolver to that channel's interceptor.
   *
   * @param peerSchemes returns the current schemes of the peer's URLs
   * @return the target, to be closed when the resolver shuts down, or null if the channel does not
   *     redirect calls
   */
  static @Nullable Target attach(NameResolver.Args args, Supplier<List<PeerScheme>> peerSchemes) {
    SchemeRedirectInterceptor redirect = args.getArg(REDIRECT);
    if (redirect == null || args.getArg(SCHEME) != null) {
      return null;
    }
    Target attached = redirect.new Target(schemeOf(args), peerSchemes);
    redirect.target = attached;
    return attached;
  }

  @Override
  public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
      MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
    Target current = target;
    ManagedChannel second =
        current == null || options.getOption(REDIRECTED) ? null : current.select();
    return second == null
        ? next.newCall(method, options)
        : second.newCall(method, options.withOption(REDIRECTED, true));
  }

  /** Holds the second channels to one peer, which are built on first use. */
  final class Target {
    private final PeerScheme builtFor;
    private final Supplier<List<PeerScheme>> peerSchemes;
    private final Map<PeerScheme, ManagedChannel> channels = new HashMap<>();
    private @Nullable EventLoopGroup unixLoop;
    private boolean closed;

    private Target(PeerScheme builtFor, Supplier<List<PeerScheme>> peerSchemes) {
      this.builtFor = builtFor;
      this.peerSchemes = peerSchemes;
    }

    /** Returns the channel for the next call, or null for the first channel. */
    private @Nullable ManagedChannel select() {
      List<PeerScheme> schemes = peerSchemes.get();
      if (schemes.size() == 1 && schemes.get(0).equals(builtFor)) {
        return null;
      }
      ManagedChannel failed = null;
      for (PeerScheme scheme : schemes) {
        ManagedChannel channel = channel(scheme);
        if (channel != null) {
          if (channel.getState(false) != ConnectivityState.TRANSIENT_FAILURE) {
            return channel;
          }
          // Callers see only the first channel and cannot reset this one's reconnect backoff.
          channel.resetConnectBackoff();
          failed = channel;
        }
      }
      return failed;
    }

    /** Returns null if the scheme cannot be dialed now. */
    private synchronized @Nullable ManagedChannel channel(PeerScheme scheme) {
      ManagedChannel channel = channels.get(scheme);
      if (channel != null || closed || (scheme.unix() && !Epoll.isAvailable())) {
        return channel;
      }
      if (scheme.tls() && !builtFor.tls()) {
        SslContext context = PeerTransport.defaultClientContext().getNow(null);
        if (context == null) {
          return null;
        }
        builder.sslContext(context);
      }
      if (scheme.unix()) {
        if (unixLoop == null) {
          unixLoop = NettyUtils.newEventLoopGroup("tidemark-peer-unix", 1, true);
        }
        builder
            .channelType(EpollDomainSocketChannel.class)
            .eventLoopGroup(unixLoop)
            // Unset the TCP options, or Netty would log warnings.
            .withOption(ChannelOption.SO_KEEPALIVE, null)
            .withOption(EpollChannelOption.TCP_USER_TIMEOUT, null);
      }
      channel =
          (scheme.tls() ? builder.useTransportSecurity() : builder.usePlaintext())
              .setNameResolverArg(SCHEME, scheme)
              .build();
      channels.put(scheme, channel);
      return channel;
    }

    /** Cancels the redirected calls. */
    void close() {
      List<ManagedChannel> opened;
      EventLoopGroup started;
      synchronized (this) {
        closed = true;
        opened = List.copyOf(channels.values());
        started = unixLoop;
      }
      opened.forEach(ManagedChannel::shutdownNow);
      if (started != null) {
        var unused = started.shutdownGracefully(200, 2000, TimeUnit.MILLISECONDS);
      }
    }
  }
}
