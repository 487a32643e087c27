package io.tidemark.ctl.bench.client;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The channels of one load and the event loops under them. Answers are handled on the event loops.
 *
 * <p>Thread: any. {@link #close} cuts every call and waits up to four seconds.
 */
public final class BenchChannelPool implements AutoCloseable {
  private static final int MAX_INBOUND_MESSAGE_BYTES = 64 << 20;
  private static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;
  private static final long CLOSE_TIMEOUT_SECONDS = 2;

  static {
    // Whatever logging back end is on the class path: at its debug level, Netty would log each
    // frame.
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
  }

  private final int windowBytes;
  private final EventLoopGroup eventLoops;
  private final List<ManagedChannel> managedChannels = new ArrayList<>();
  private final List<List<Channel>> channels = new ArrayList<>();

  public BenchChannelPool(BenchTarget benchTarget) {
    this(benchTarget, FLOW_CONTROL_WINDOW_BYTES);
  }

  /**
   * @param windowBytes what a server may send to a call that doesn't read
   */
  public BenchChannelPool(BenchTarget benchTarget, int windowBytes) {
    this.windowBytes = windowBytes;
    boolean epoll = Epoll.isAvailable();
    IoHandlerFactory handlers = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
    Class<? extends SocketChannel> type = epoll ? EpollSocketChannel.class : NioSocketChannel.class;
    eventLoops =
        new MultiThreadIoEventLoopGroup(
            benchTarget.eventLoopThreads(),
            new DefaultThreadFactory("tidemark-bench-loop", true),
            handlers);
    try {
      for (BenchEndpoint benchEndpoint : benchTarget.endpoints()) {
        channels.add(open(benchEndpoint, benchTarget.connections(), type));
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private List<Channel> open(
      BenchEndpoint benchEndpoint, int connections, Class<? extends SocketChannel> type) {
    List<ManagedChannel> endpointChannels = new ArrayList<>();
    for (int i = 0; i < connections; i++) {
      ManagedChannel channel = open(benchEndpoint, type);
      managedChannels.add(channel);
      endpointChannels.add(channel);
    }
    return benchEndpoint.credentials().authenticate(endpointChannels);
  }

  private ManagedChannel open(BenchEndpoint benchEndpoint, Class<? extends SocketChannel> type) {
    // Resolved here and once: no resolver threads in a program that counts its own CPU time.
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(benchEndpoint.host(), benchEndpoint.port()))
            .channelType(type)
            .eventLoopGroup(eventLoops)
            .directExecutor()
            .disableRetry()
            .flowControlWindow(windowBytes)
            .maxInboundMessageSize(MAX_INBOUND_MESSAGE_BYTES);
    benchEndpoint.credentials().configureTransport(builder);
    return builder.build();
  }

  /**
   * The channel of the {@code callIndex}-th call of a caller: endpoints in turn, connections fixed.
   */
  public Channel channel(int client, int callIndex) {
    List<Channel> endpointChannels =
        channels.get(Math.floorMod(client + callIndex, channels.size()));
    return endpointChannels.get(client / channels.size() % endpointChannels.size());
  }

  /** Runs delayed work on an event loop. */
  public ScheduledExecutorService scheduler() {
    return eventLoops.next();
  }

  /** Runs {@code task} on an event loop after {@code delayNanos}, unless closed before. */
  public void schedule(Runnable task, long delayNanos) {
    Future<?> unused = eventLoops.next().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    managedChannels.forEach(ManagedChannel::shutdownNow);
    // A channel that is still connecting needs its loop until it has noticed.
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(CLOSE_TIMEOUT_SECONDS);
    try {
      for (ManagedChannel channel : managedChannels) {
        channel.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    eventLoops
        .shutdownGracefully(0, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .awaitUninterruptibly(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
