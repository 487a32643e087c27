package io.tidemark.common.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
@Tag("slow")
class TlsAcceptorTest {
  private static final int MAX_HANDSHAKE_BYTES = 20_000;

  private final EventLoopGroup eventLoop =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final X509Bundle bundle =
      new CertificateBuilder().subject("CN=test").setIsCertificateAuthority(true).buildSelfSigned();
  private final SSLContext client =
      ((JdkSslContext)
              SslContextBuilder.forClient()
                  .sslProvider(SslProvider.JDK)
                  .keyManager(bundle.toKeyManagerFactory())
                  .trustManager(bundle.toTrustManager())
                  .build())
          .context();
  private final List<Byte> received = new CopyOnWriteArrayList<>();
  private final List<String> verifyingThreads = new CopyOnWriteArrayList<>();
  private final TlsAcceptor acceptor = newAcceptor();
  private final int port = listen();
  private volatile boolean revoked;

  TlsAcceptorTest() throws Exception {}

  @AfterEach
  void stop() {
    eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
  void resumedSessionOfRevokedCertificateDeliversNothing(String protocol) throws IOException {
    assertEquals(1, echo(protocol, 1));
    assertEquals(2, echo(protocol, 2));
    // Only the first connection made a full handshake, and not on the event loop.
    assertEquals(1, Collections.frequency(verifyingThreads, "handshake"));

    revoked = true;

    assertEquals(-1, echo(protocol, 3));
    assertEquals(1, Collections.frequency(verifyingThreads, "handshake"));
    assertEquals(List.of((byte) 1, (byte) 2), received);
    assertEquals(1, acceptor.failedHandshakes());
  }

  @Test
  void closesTheLargestUnfinishedHandshake() throws IOException {
    try (Socket large = startRecord(15_000);
        Socket small = startRecord(6_000)) {
      assertEquals(-1, readOrEnd(large));
      assertEquals(1, echo("TLSv1.3", 1));
      small.setSoTimeout(1);
      assertThrows(SocketTimeoutException.class, () -> small.getInputStream().read());
    }
  }

  @Test
  void finishedHandshakesDoNotCount() throws IOException {
    for (int i = 0; i < MAX_HANDSHAKE_BYTES / 200; i++) {
      assertEquals(1, echo("TLSv1.3", 1));
    }
  }

  /** Sends the start of a handshake record of 16,000 bytes. */
  private Socket startRecord(int bytes) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket
        .getOutputStream()
        .write(
            ByteBuffer.allocate(bytes).put(new byte[] {22, 3, 1}).putShort((short) 16_000).array());
    return socket;
  }

  /** Sends one byte on a new connection. Returns the response, or -1 if the server closed it. */
  private int echo(String protocol, int value) throws IOException {
    try (SSLSocket socket =
        (SSLSocket)
            client.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket.setEnabledProtocols(new String[] {protocol});
      socket.setTcpNoDelay(true);
      try {
        socket.getOutputStream().write(value);
      } catch (IOException closed) {
        return -1;
      }
      return readOrEnd(socket);
    }
  }

  private static int readOrEnd(Socket socket) {
    try {
      return socket.getInputStream().read();
    } catch (IOException reset) {
      return -1;
    }
  }

  private TlsAcceptor newAcceptor() throws Exception {
    X509TrustManager verifier = new RevocableTrustManager();
    SslContext context =
        SslContextBuilder.forServer(bundle.toKeyManagerFactory())
            .sslProvider(SslProvider.JDK)
            .trustManager(verifier)
            .clientAuth(ClientAuth.REQUIRE)
            .build();
    return new TlsAcceptor("handshake", context, verifier, MAX_HANDSHAKE_BYTES);
  }

  private int listen() throws Exception {
    Channel listener =
        new ServerBootstrap()
            .group(eventLoop)
            .channel(NioServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel.pipeline().addLast(acceptor.newHandler(channel), new Echo());
                  }
                })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .sync()
            .channel();
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  private final class Echo extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      received.add(((ByteBuf) message).getByte(0));
      var unused = ctx.writeAndFlush(message);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {}
  }

  private final class RevocableTrustManager implements X509TrustManager {
    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
        throws CertificateException {
      verifyingThreads.add(Thread.currentThread().getName());
      if (revoked) {
        throw new CertificateException("revoked");
      }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) {
      throw new UnsupportedOperationException();
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
