package io.tidemark.raftcore.transport;

import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/**
 * Checks the path of a peer Unix socket before Netty binds it, because Netty would replace any
 * existing file.
 */
public final class UnixSocketProbe {
  private UnixSocketProbe() {}

  /**
   * Deletes a stale socket that a killed process left at {@code path}, and checks that the path can
   * be bound. Blocks.
   *
   * @throws IOException if the bind fails, for example because another process is listening or the
   *     path is not a socket
   */
  public static void probe(Path path) throws IOException {
    if (!Epoll.isAvailable()) {
      throw new IOException("Unix sockets need epoll (Linux); use http or https peer URLs");
    }
    if (Files.exists(path) && Files.readAttributes(path, BasicFileAttributes.class).isOther()) {
      try {
        SocketChannel.open(UnixDomainSocketAddress.of(path)).close();
      } catch (ConnectException stale) {
        Files.delete(path);
      }
    }
    try (ServerSocketChannel probe = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      probe.bind(UnixDomainSocketAddress.of(path));
      Files.delete(path);
    }
  }
}
