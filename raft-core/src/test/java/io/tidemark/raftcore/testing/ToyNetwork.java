package io.tidemark.raftcore.testing;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.tidemark.clusterconfig.types.HostPort;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;

/**
 * A TCP proxy for each pair of nodes. An outage is silent, as on a real network: the bytes of one
 * direction are held back, and arrive late. Thread-safe; the state belongs to one event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public final class ToyNetwork implements AutoCloseable {
  private static final int CLOSED_PORT = 1;

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Map<List<Integer>, Integer> ports = new ConcurrentHashMap<>();
  private final Set<Relay> relays = new HashSet<>();
  private BiPredicate<Integer, Integer> blocked = (from, to) -> false;
  private long delayNanos;

  /** Returns the address at which one node reaches another. That of a stopped node refuses. */
  HostPort route(int from, int to, HostPort target, boolean running) {
    return new HostPort(
        target.host(),
        running
            ? ports.computeIfAbsent(List.of(from, to), link -> listen(from, to, target))
            : CLOSED_PORT);
  }

  /** Returns the port at which one node reaches another, which listens on 127.0.0.1. */
  public int proxyPort(int from, int to, int targetPort) {
    return route(from, to, new HostPort("127.0.0.1", targetPort), true).port();
  }

  /** Also holds back the bytes from one node to another if the predicate matches the two. */
  public void block(BiPredicate<Integer, Integer> links) {
    update(() -> blocked = blocked.or(links));
  }

  /** Delays the bytes on every link, in each direction. */
  public void delay(Duration delay) {
    update(() -> delayNanos = delay.toNanos());
  }

  public void isolate(int node) {
    block((from, to) -> from == node || to == node);
  }

  /** Ends all outages among some nodes, and isolates every other node. */
  public void connectOnly(Set<Integer> nodes) {
    Set<Integer> copy = Set.copyOf(nodes);
    blockOnly((from, to) -> !copy.contains(from) || !copy.contains(to));
  }

  /** Like {@link #block}, and ends all other outages. */
  public void blockOnly(BiPredicate<Integer, Integer> links) {
    update(() -> blocked = links);
  }

  public void heal() {
    blockOnly((from, to) -> false);
  }

  /** Ends a node's connections without telling its peers, as a timeout during an outage does. */
  public void abandonConnections(int node) {
    update(() -> {
      for (Relay relay : List.copyOf(relays)) {
        if (relay.from == node) {
          relays.remove(relay);
          relay.source.close();
        }
      }
    });
  }

  /** Stops relaying on the open connections for good. New connections work. */
  public void stallConnections() {
    update(() -> {
      relays.forEach(relay -> relay.source.config().setAutoRead(false));
      relays.clear();
    });
  }

  private void update(Runnable change) {
    loop.submit(
            () -> {
              change.run();
              List.copyOf(relays).forEach(Relay::update);
            })
        .syncUninterruptibly();
  }

  private int listen(int from, int to, HostPort target) {
    Channel listener =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.AUTO_READ, false)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel accepted) {
                    connect(from, to, accepted, target);
                  }
                })
            .bind(target.host(), 0)
            .syncUninterruptibly()
            .channel();
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  private void connect(int from, int to, Channel accepted, HostPort target) {
    ChannelFuture dialed =
        new Bootstrap()
            .group(loop)
            .channel(NioSocketChannel.class)
            .option(ChannelOption.AUTO_READ, false)
            .handler(new ChannelInboundHandlerAdapter())
            .connect(target.host(), target.port());
    dialed.addListener(done -> {
      if (done.isSuccess()) {
        new Relay(from, to, accepted, dialed.channel()).start();
        new Relay(to, from, dialed.channel(), accepted).start();
      } else {
        accepted.close();
      }
    });
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
  }

  /** One direction of one connection. */
  private final class Relay extends ChannelInboundHandlerAdapter {
    private final int from;
    private final int to;
    private final Channel source;
    private final Channel sink;
    private final Queue<Runnable> delayed = new ArrayDeque<>();

    Relay(int from, int to, Channel source, Channel sink) {
      this.from = from;
      this.to = to;
      this.source = source;
      this.sink = sink;
    }

    void start() {
      source.pipeline().addLast(this);
      relays.add(this);
      update();
    }

    void update() {
      source.config().setAutoRead(!blocked.test(from, to));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      deliver(() -> {
        sink.writeAndFlush(bytes);
        if (!sink.isActive()) {
          source.close(); // as by a RST
        }
      });
    }

    /** Keeps the order even when the delay changes. */
    private void deliver(Runnable action) {
      if (delayNanos == 0 && delayed.isEmpty()) {
        action.run();
      } else {
        delayed.add(action);
        loop.schedule(() -> delayed.remove().run(), delayNanos, TimeUnit.NANOSECONDS);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      if (relays.remove(this)) {
        deliver(sink::close);
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      source.close();
    }
  }
}
