package io.tidemark.raftcore.transport;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.tidemark.common.concurrent.DaemonThreads;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A channel to one peer that follows the peer's URLs in a {@link PeerAddressBook}.
 *
 * <p>A gRPC channel dials only one scheme, so this class builds one for each scheme on first use.
 * If a peer has URLs of several schemes, a call uses the first whose channel has not failed. After
 * a member update, new calls use the new URLs once they respond. As in etcd, open streams continue
 * until the peer closes its old listener, so a member keeps replicating until it is restarted.
 *
 * <p>Thread-safe; only {@link #awaitTermination} blocks.
 */
final class PeerChannel extends ManagedChannel {
  /**
   * A peer that loses power sends no FIN or RST, and TCP's retransmissions back off to two minutes.
   * With this {@code TCP_USER_TIMEOUT}, the kernel closes a connection whose data stays
   * unacknowledged, and gRPC reconnects. It matches etcd's timeout for an idle peer connection.
   */
  private static final int USER_TIMEOUT_MILLIS = 5_000;

  /** A follower's channels to the other voters are idle until the next election. */
  private static final int KEEPALIVE_SECONDS = 2;

  /** TCP cannot detect a connection that has stalled in a proxy. gRPC pings no more often. */
  private static final int PING_SECONDS = 10;

  private static final PeerScheme PLAINTEXT = new PeerScheme(false, false);
  private static final Executor CALLBACKS = DaemonThreads.cachedPool("tidemark-peer-replies");

  private final PeerTransport transport;
  private final PeerAddressBook addressBook;
  private final String peerId;
  private final EventLoop eventLoop;

  /** Grows only under this object's lock. */
  private final Map<PeerScheme, ManagedChannel> channels = new ConcurrentHashMap<>();

  private volatile boolean shutdown;

  PeerChannel(
      PeerTransport transport, PeerAddressBook addressBook, String peerId, EventLoop eventLoop) {
    this.transport = transport;
    this.addressBook = addressBook;
    this.peerId = peerId;
    this.eventLoop = eventLoop;
    channels.put(PLAINTEXT, build(PLAINTEXT, null));
  }

  @Override
  public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
    // The responses of a read replica wait for a lock that is held during compression. They must
    // stay off the event loop, which also receives the acknowledgements of voters.
    boolean inline = PeerTransport.isOnCriticalPath(method) && options.getCompressor() == null;
    return select()
        .newCall(
            RaftMarshaller.applyTo(method),
            inline ? options.withExecutor(this::runCallback) : options);
  }

  /**
   * Runs the callback of a call on the critical path without a thread switch. A callback that gRPC
   * raises on the calling thread, such as a connection failure, goes to a pool instead: the caller
   * may hold a lock, and does not expect a stream to fail while it is being opened.
   */
  void runCallback(Runnable callback) {
    if (eventLoop.inEventLoop()) {
      callback.run();
    } else {
      CALLBACKS.execute(callback);
    }
  }

  private ManagedChannel select() {
    List<PeerScheme> schemes = addressBook.schemes(peerId);
    // If no URL can be dialed, this channel has no address and fails the call.
    ManagedChannel selected = Objects.requireNonNull(channels.get(PLAINTEXT));
    for (PeerScheme scheme : schemes) {
      ManagedChannel channel = channels.containsKey(scheme) ? channels.get(scheme) : add(scheme);
      if (channel != null) {
        selected = channel;
        if (schemes.size() == 1 || channel.getState(false) != ConnectivityState.TRANSIENT_FAILURE) {
          break;
        }
        channel.resetConnectBackoff(); // callers do not see that this channel has failed
      }
    }
    return selected;
  }

  /** Returns null if the scheme cannot be dialed now. */
  private synchronized @Nullable ManagedChannel add(PeerScheme scheme) {
    SslContext tls = scheme.tls() ? transport.clientContext().getNow(null) : null;
    if (shutdown || (scheme.tls() && tls == null) || (scheme.unix() && !Epoll.isAvailable())) {
      return null;
    }
    return channels.computeIfAbsent(scheme, unused -> build(scheme, tls));
  }

  @SuppressWarnings("deprecation") // the alternative is a resolver registry for the whole JVM
  private ManagedChannel build(PeerScheme scheme, @Nullable SslContext tls) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(PeerAddressBook.target(peerId))
            .nameResolverFactory(PeerNameResolver.factory(addressBook, peerId, scheme))
            .intercept(addressBook.timelineHeader().sender())
            .executor(CALLBACKS)
            .eventLoopGroup(eventLoop)
            .channelFactory(() -> transport.sockets().add(newSocket(scheme)))
            .proxyDetector(address -> null)
            .localSocketPicker(
                new NettyChannelBuilder.LocalSocketPicker() {
                  @Override
                  public @Nullable SocketAddress createSocketAddress(
                      SocketAddress remote, Attributes attributes) {
                    return transport.localAddressFor(remote);
                  }
                })
            .disableRetry()
            .keepAliveTime(PING_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(PING_SECONDS, TimeUnit.SECONDS)
            .compressorRegistry(PeerCompression.COMPRESSORS)
            .flowControlWindow(PeerTransport.FLOW_CONTROL_WINDOW_BYTES)
            .maxInboundMessageSize(PeerTransport.MAX_MESSAGE_BYTES);
    if (scheme.unix()) {
      builder.withOption(ChannelOption.SO_KEEPALIVE, null); // avoids a Netty warning
    } else if (Epoll.isAvailable()) {
      builder
          .withOption(EpollChannelOption.TCP_USER_TIMEOUT, USER_TIMEOUT_MILLIS)
          .withOption(EpollChannelOption.TCP_KEEPIDLE, KEEPALIVE_SECONDS)
          .withOption(EpollChannelOption.TCP_KEEPINTVL, KEEPALIVE_SECONDS);
    }
    return (tls == null ? builder.usePlaintext() : builder.sslContext(tls)).build();
  }

  private static Channel newSocket(PeerScheme scheme) {
    Channel socket;
    if (scheme.unix()) {
      socket = new EpollDomainSocketChannel();
    } else {
      socket = Epoll.isAvailable() ? new EpollSocketChannel() : new NioSocketChannel();
    }
    if (!scheme.tls()) {
      socket.pipeline().addLast(new PrefaceTimeoutHandler());
    }
    return socket;
  }

  @Override
  public String authority() {
    return peerId;
  }

  @Override
  public ConnectivityState getState(boolean requestConnection) {
    return select().getState(requestConnection);
  }

  @Override
  public void notifyWhenStateChanged(ConnectivityState source, Runnable callback) {
    select().notifyWhenStateChanged(source, callback);
  }

  @Override
  public void resetConnectBackoff() {
    channels.values().forEach(ManagedChannel::resetConnectBackoff);
  }

  /** Cancels the open calls too: no peer call is worth waiting for. */
  @Override
  public ManagedChannel shutdown() {
    return shutdownNow();
  }

  @Override
  public ManagedChannel shutdownNow() {
    synchronized (this) {
      shutdown = true;
    }
    channels.values().forEach(ManagedChannel::shutdownNow);
    transport.onShutdown(this);
    return this;
  }

  @Override
  public boolean isShutdown() {
    return shutdown;
  }

  @Override
  public boolean isTerminated() {
    return channels.values().stream().allMatch(ManagedChannel::isTerminated);
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
    long deadline = System.nanoTime() + unit.toNanos(timeout);
    for (ManagedChannel channel : channels.values()) {
      channel.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    }
    return isTerminated();
  }
}
