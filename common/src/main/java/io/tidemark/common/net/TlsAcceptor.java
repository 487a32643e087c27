package io.tidemark.common.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.ThreadCounts;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Accepts TLS connections on one port, where anyone may start a handshake. Thread-safe.
 *
 * <ul>
 *   <li>The cryptography of handshakes runs on a pool, so that it delays no established connection.
 *   <li>Unfinished handshakes share a limit on their received bytes. Beyond it, the connection that
 *       has sent the most is closed.
 *   <li>A client's certificate is verified after each handshake. The JDK skips that when a client
 *       resumes a session, even if the certificate has since been revoked or has expired.
 * </ul>
 */
public final class TlsAcceptor {
  private static final int TYPICAL_HANDSHAKE_BYTES = 4096;

  private final SslContext context;
  private final @Nullable X509TrustManager clientVerifier;
  private final long maxHandshakeBytes;
  private final LongAdder failedHandshakes = new LongAdder();

  /** Queues one task for each unfinished handshake. If it is full, the handshake fails. */
  private final ThreadPoolExecutor pool;

  @GuardedBy("this")
  private final Map<Handler, Long> receivedBytes = new HashMap<>();

  @GuardedBy("this")
  private long totalBytes;

  /**
   * What a port offers in a handshake.
   *
   * @param protocols the TLS versions
   * @param applicationProtocols the protocols to offer with ALPN, the preferred one first
   */
  public record Parameters(
      List<String> protocols, List<String> cipherSuites, List<String> applicationProtocols) {}

  /**
   * Creates an acceptor. It needs no closing, because its threads exit when they are idle.
   *
   * @param name the name of its threads
   * @param keyManager provides the port's certificate
   * @param clientVerifier verifies the certificates of clients, or null if they need none
   * @param maxHandshakeBytes the limit on the bytes that unfinished handshakes have sent
   */
  public static TlsAcceptor create(
      String name,
      KeyManager keyManager,
      @Nullable X509TrustManager clientVerifier,
      Parameters parameters,
      long maxHandshakeBytes)
      throws GeneralSecurityException {
    // Netty's SslContextBuilder would first parse a test key with Bouncy Castle's provider. That
    // loads hundreds of classes from a signed jar, which the AOT cache cannot hold.
    SSLContext jdkContext = SSLContext.getInstance("TLS");
    jdkContext.init(
        new KeyManager[] {keyManager},
        clientVerifier == null ? new TrustManager[0] : new TrustManager[] {clientVerifier},
        null);
    if (clientVerifier != null) {
      // Cached sessions hold the clients' certificates, so they expire quickly.
      jdkContext.getServerSessionContext().setSessionTimeout(1);
    }
    SslContext context =
        new JdkSslContext(
            jdkContext,
            /* isClient= */ false,
            parameters.cipherSuites(),
            IdentityCipherSuiteFilter.INSTANCE,
            new ApplicationProtocolConfig(
                Protocol.ALPN,
                SelectorFailureBehavior.NO_ADVERTISE,
                SelectedListenerFailureBehavior.ACCEPT,
                parameters.applicationProtocols()),
            clientVerifier == null ? ClientAuth.NONE : ClientAuth.REQUIRE,
            parameters.protocols().toArray(String[]::new),
            /* startTls= */ false);
    return new TlsAcceptor(name, context, clientVerifier, maxHandshakeBytes);
  }

  TlsAcceptor(
      String name,
      SslContext context,
      @Nullable X509TrustManager clientVerifier,
      long maxHandshakeBytes) {
    this.context = context;
    this.clientVerifier = clientVerifier;
    this.maxHandshakeBytes = maxHandshakeBytes;
    int threads = ThreadCounts.current().handshakeThreads();
    this.pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>((int) (maxHandshakeBytes / TYPICAL_HANDSHAKE_BYTES)),
            DaemonThreads.factory(name));
    pool.allowCoreThreadTimeOut(true);
  }

  public SslContext context() {
    return context;
  }

  /**
   * Returns how many handshakes have failed with a TLS error. A connection that only closes does
   * not count, because TCP health probes do that.
   */
  public long failedHandshakes() {
    return failedHandshakes.sum();
  }

  /** Counts a handshake that the caller has rejected after it finished. */
  public void countFailedHandshake() {
    failedHandshakes.increment();
  }

  /**
   * Returns the TLS handler for a new connection. The next handler gets an {@link
   * SslHandshakeCompletionEvent}, and data only after a successful one.
   */
  public SslHandler newHandler(Channel channel) {
    return new Handler(
        context.newEngine(channel.alloc()),
        channel,
        task ->
            pool.execute(() -> {
              if (channel.isOpen()) {
                task.run();
              }
            }));
  }

  private synchronized void charge(Handler handler, long bytes) {
    receivedBytes.merge(handler, bytes, Long::sum);
    totalBytes += bytes;
    while (totalBytes > maxHandshakeBytes) {
      Handler largest =
          Collections.max(receivedBytes.entrySet(), Map.Entry.comparingByValue()).getKey();
      release(largest);
      largest.evict();
    }
  }

  private synchronized void release(Handler handler) {
    totalBytes -= Objects.requireNonNullElse(receivedBytes.remove(handler), 0L);
  }

  private final class Handler extends SslHandler {
    private final Channel channel;
    private volatile boolean evicted;

    Handler(SSLEngine engine, Channel channel, Executor tasks) {
      super(engine, tasks);
      this.channel = channel;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) throws Exception {
      if (clientVerifier != null) {
        ctx.pipeline().addAfter(ctx.name(), null, new ClientVerifier(engine(), clientVerifier));
      }
      var unused =
          handshakeFuture()
              .addListener(finished -> {
                release(this);
                if (finished.cause() instanceof SSLException) {
                  failedHandshakes.increment();
                }
              });
      super.handlerAdded(ctx);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) throws Exception {
      if (!handshakeFuture().isDone() && !evicted) {
        charge(this, ((ByteBuf) message).readableBytes());
      }
      if (evicted) {
        ReferenceCountUtil.release(message);
      } else {
        super.channelRead(ctx, message);
      }
    }

    /** Closes the socket directly, because the handlers would wait for the client. */
    void evict() {
      evicted = true;
      channel.eventLoop().execute(() -> EventLoops.closeNow(channel));
    }
  }

  /** Drops a connection's data until its certificate is verified, and then removes itself. */
  private final class ClientVerifier extends ChannelInboundHandlerAdapter {
    private final SSLEngine engine;
    private final X509TrustManager trustManager;

    ClientVerifier(SSLEngine engine, X509TrustManager trustManager) {
      this.engine = engine;
      this.trustManager = trustManager;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ReferenceCountUtil.release(message);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (!SslHandshakeCompletionEvent.SUCCESS.equals(event)) {
        ctx.fireUserEventTriggered(event);
        return;
      }
      try {
        Certificate[] chain = engine.getSession().getPeerCertificates();
        trustManager.checkClientTrusted(
            Arrays.copyOf(chain, chain.length, X509Certificate[].class), "UNKNOWN");
      } catch (CertificateException | SSLPeerUnverifiedException e) {
        Throwable failure = new SSLHandshakeException(e.getMessage()).initCause(e);
        failedHandshakes.increment();
        ctx.fireUserEventTriggered(new SslHandshakeCompletionEvent(failure));
        var unused = ctx.close();
        return;
      }
      ctx.pipeline().remove(this);
      ctx.fireUserEventTriggered(event);
    }
  }
}
