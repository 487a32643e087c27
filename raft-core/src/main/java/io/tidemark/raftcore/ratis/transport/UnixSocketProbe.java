package io.tidemark.raftcore.ratis.transport;

import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;

/** Checks the path of a peer socket before Netty, which would replace any file, binds it. */
public final class UnixSocketProbe {
  private UnixSocketProbe() {}

  /**
   * Deletes the socket that a killed process left at {@code path}, and tries to bind it. Blocks.
   *
   * @throws IOException if it can't be bound, another process listens on it, or it is another file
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
