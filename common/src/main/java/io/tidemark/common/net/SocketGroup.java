package io.tidemark.common.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Sockets that any thread can cut off at once, as the end of a process does. Netty's {@code
 * ChannelGroup} only asks the event loops to close its channels, which first send what is queued,
 * and end each stream in the way of its protocol.
 *
 * <p>Thread-safe. No method blocks.
 */
public final class SocketGroup {
  private final Set<Channel> sockets = ConcurrentHashMap.newKeySet();
  private final WriteGuard guard = new WriteGuard();
  private volatile boolean closed;

  /**
   * Adds a listener or a connection, which need not be registered yet, and returns it. A handler
   * that is later put first in its pipeline must not produce messages of its own.
   */
  public <C extends Channel> C add(C socket) {
    socket.pipeline().addFirst(guard);
    return socket;
  }

  /** Returns the number of open sockets. */
  public int size() {
    return sockets.size();
  }

  /**
   * Closes all sockets, including those that are added later. Nothing that is written after this
   * method returns reaches the network, although the event loops may have yet to close them.
   */
  public void close() {
    closed = true;
    sockets.forEach(EventLoops::closeNow);
  }

  @ChannelHandler.Sharable
  private final class WriteGuard extends ChannelDuplexHandler {
    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
      Channel socket = ctx.channel();
      sockets.add(socket);
      var unused = socket.closeFuture().addListener(done -> sockets.remove(socket));
      if (closed) {
        ctx.executor().execute(() -> EventLoops.closeNow(socket)); // after its pipeline is built
      }
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
      if (closed) {
        ReferenceCountUtil.release(message);
        promise.tryFailure(new ClosedChannelException());
      } else {
        var unused = ctx.write(message, promise);
      }
    }
  }
}
