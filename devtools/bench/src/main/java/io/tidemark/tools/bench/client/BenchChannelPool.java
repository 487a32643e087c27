package io.tidemark.tools.bench.client;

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
 * The gRPC channels of one workload and their event loops. Responses are handled on the event
 * loops.
 *
 * <p>Thread-safe. {@link #close} cancels all RPCs and blocks for up to four seconds.
 */
public final class BenchChannelPool implements AutoCloseable {
  private static final int MAX_INBOUND_MESSAGE_BYTES = 64 << 20;
  private static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;
  private static final long CLOSE_TIMEOUT_SECONDS = 2;

  static {
    // Bypasses the logging backend on the class path: at debug level, Netty would log every frame.
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
  }

  private final EventLoopGroup eventLoops;
  private final List<ManagedChannel> managedChannels = new ArrayList<>();
  private final List<List<Channel>> channels = new ArrayList<>();

  public BenchChannelPool(BenchTarget benchTarget) {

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
    List<Channel> endpointChannels = new ArrayList<>();
    for (int i = 0; i < connections; i++) {
      ManagedChannel channel = open(benchEndpoint, type);
      managedChannels.add(channel);
      endpointChannels.add(channel);
    }
    return endpointChannels;
  }

  private ManagedChannel open(BenchEndpoint benchEndpoint, Class<? extends SocketChannel> type) {
    // Resolves the address once, here, so that no resolver threads add to the measured client CPU
    // time.
    return NettyChannelBuilder.forAddress(
            new InetSocketAddress(benchEndpoint.host(), benchEndpoint.port()))
        .channelType(type)
        .eventLoopGroup(eventLoops)
        .directExecutor()
        .disableRetry()
        .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
        .maxInboundMessageSize(MAX_INBOUND_MESSAGE_BYTES)
        .usePlaintext()
        .build();
  }

  /**
   * Returns the channel for a client's {@code callIndex}-th call. Endpoints are chosen round-robin;
   * a client always uses the same connection to an endpoint.
   */
  public Channel channel(int client, int callIndex) {
    List<Channel> endpointChannels =
        channels.get(Math.floorMod(client + callIndex, channels.size()));
    return endpointChannels.get(client / channels.size() % endpointChannels.size());
  }

  /** Returns an event loop for scheduling tasks. */
  public ScheduledExecutorService scheduler() {
    return eventLoops.next();
  }

  /**
   * Runs {@code task} on an event loop after {@code delayNanos}, unless the pool is closed first.
   */
  public void schedule(Runnable task, long delayNanos) {
    Future<?> unused = eventLoops.next().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    managedChannels.forEach(ManagedChannel::shutdownNow);
    // Wait for the channels before stopping the event loops: a channel that is still connecting
    // needs its event loop to terminate.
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
