package io.tidemark.server;

import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import io.tidemark.common.concurrent.DaemonThreads;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells systemd that the member is ready, which a unit with {@code Type=notify} waits for.
 *
 * @see <a
 *     href="https://www.freedesktop.org/software/systemd/man/latest/sd_notify.html">sd_notify</a>
 */
final class SystemdNotifier {
  private static final Logger LOG = LoggerFactory.getLogger(SystemdNotifier.class);

  private SystemdNotifier() {}

  /** Sends the notification if {@code NOTIFY_SOCKET} is set. Blocks briefly; logs a failure. */
  static void notifyReady() {
    String socket = System.getenv().getOrDefault("NOTIFY_SOCKET", "");
    if (socket.isEmpty()) {
      return;
    }
    try {
      send(new DomainSocketAddress(socket.replaceFirst("^@", "\0")), "READY=1");
      LOG.info("successfully notified init daemon");
    } catch (ExecutionException | RuntimeException | LinkageError e) {
      LOG.atError()
          .addKeyValue("socket", socket)
          .addKeyValue("error", e.toString())
          .log("failed to notify systemd for readiness");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Uses Netty, because the JDK has no Unix datagram sockets. */
  private static void send(DomainSocketAddress address, String message)
      throws ExecutionException, InterruptedException {
    EventLoopGroup loop =
        new MultiThreadIoEventLoopGroup(
            1, DaemonThreads.numberedFactory("tidemark-systemd-"), EpollIoHandler.newFactory());
    try {
      EpollDomainDatagramChannel channel = new EpollDomainDatagramChannel();
      loop.register(channel).get();
      channel.connect(address).get();
      channel.writeAndFlush(Unpooled.copiedBuffer(message, StandardCharsets.US_ASCII)).get();
    } finally {
      var unused = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS); // closes the channel
    }
  }
}
