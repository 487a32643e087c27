package io.tidemark.raftcore.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.tidemark.common.net.EventLoops;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
@Tag("slow")
class PeerChannelTest {
  private final PeerAddressBook addressBook =
      new PeerAddressBook(TimelineHeader.NONE, address -> address);
  private final EventLoopGroup eventLoops = EventLoops.create("test", 2);
  private final EventLoop eventLoop = eventLoops.next();
  private final PeerTransport transport = new PeerTransport("test", null);
  private final PeerChannel channel = new PeerChannel(transport, addressBook, "1", eventLoop);

  PeerChannelTest() throws IOException {}

  @AfterEach
  void close() {
    channel.shutdownNow();
    transport.close();
    EventLoops.shutDown(eventLoops);
  }

  /**
   * A full accept queue makes the kernel drop packets silently, like a dead peer. Without {@code
   * TCP_USER_TIMEOUT}, the connection would fail only after 30 s.
   */
  @Test
  @SuppressWarnings("try")
  void unacknowledgedConnectionTimesOut() throws Exception {
    assumeTrue(Epoll.isAvailable());
    try (ServerSocket full = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
        Socket first = new Socket(full.getInetAddress(), full.getLocalPort());
        Socket second = new Socket(full.getInetAddress(), full.getLocalPort())) {
      addressBook.put("1", List.of(URI.create("http://127.0.0.1:" + full.getLocalPort())));
      awaitState(ConnectivityState.CONNECTING);
      awaitState(ConnectivityState.TRANSIENT_FAILURE);
    }
  }

  /** A proxy may accept a connection while the peer is down, and never forward it. */
  @Test
  void unansweredConnectionIsReplacedButAnIdleOneIsKept() throws Exception {
    InetAddress loopback = InetAddress.getByName("127.0.0.1");
    Server peer = NettyServerBuilder.forAddress(new InetSocketAddress(loopback, 0)).build().start();
    try (ServerSocket proxy = new ServerSocket(0, 1, loopback)) {
      addressBook.put("1", List.of(URI.create("http://127.0.0.1:" + peer.getPort())));
      awaitState(ConnectivityState.READY);

      addressBook.put("2", List.of(URI.create("http://127.0.0.1:" + proxy.getLocalPort())));
      transport.openChannel(addressBook, "2").getState(true);
      proxy.setSoTimeout(15_000);
      try (Socket unanswered = proxy.accept()) {
        unanswered.setSoTimeout(15_000);
        unanswered.getInputStream().readAllBytes();
        proxy.accept().close();
      }
      assertEquals(ConnectivityState.READY, channel.getState(false));
    } finally {
      peer.shutdownNow();
    }
  }

  @Test
  void runsCallbacksInlineOnlyOnItsOwnEventLoop() throws Exception {
    Thread own = eventLoop.submit(Thread::currentThread).get();
    assertSame(own, eventLoop.submit(this::callbackThread).get());
    EventLoop otherLoop = eventLoops.next();
    assertNotSame(
        otherLoop.submit(Thread::currentThread).get(),
        otherLoop.submit(this::callbackThread).get());
    assertNotSame(Thread.currentThread(), callbackThread());
  }

  @Test
  void closingTheTransportClosesOpenAndLaterChannels() {
    ManagedChannel open = transport.openChannel(addressBook, "2");
    transport.close();
    ManagedChannel later = transport.openChannel(addressBook, "3");
    assertEquals(List.of(true, true), List.of(open.isShutdown(), later.isShutdown()));
  }

  private Thread callbackThread() {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    channel.runCallback(() -> thread.complete(Thread.currentThread()));
    return thread.join();
  }

  private void awaitState(ConnectivityState expected) throws InterruptedException {
    for (ConnectivityState state = channel.getState(true);
        state != expected;
        state = channel.getState(true)) {
      CountDownLatch changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      changed.await();
    }
  }
}
