package io.tidemark.server.transport;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.Future;
import io.tidemark.clusterconfig.tls.HandshakeFailureLogger;
import io.tidemark.server.rpc.ReadinessGate;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks at the first bytes of a connection without consuming them and picks its pipeline.
 *
 * <ol>
 *   <li>Anything but an HTTP/2 preface is HTTP/1.1; a request to upgrade to h2c among it is
 *       answered as plain HTTP/1.1, which the protocol allows.
 *   <li>After a preface the first HEADERS frame decides: content type {@code application/grpc*} is
 *       gRPC, anything else a page. Clients may wait for our SETTINGS before they send a request,
 *       so an empty one goes out at once.
 *   <li>A PING, or no request for {@link TransportConfig.Timeouts#firstRequest}, makes it gRPC:
 *       only gRPC clients keep idle connections.
 * </ol>
 *
 * <p>While the {@link ReadinessGate} is closed, a gRPC client gets no SETTINGS frame, as from a
 * starting etcd. Its connection stays in the connecting state, so its load balancer sends requests
 * to other members. HTTP probes do not wait for SETTINGS and are served.
 *
 * <p>Thread: the connection's event loop.
 */
final class ProtocolDetectionHandler extends ByteToMessageDecoder {
  private static final Logger LOG = LoggerFactory.getLogger(ProtocolDetectionHandler.class);
  private static final byte[] EMPTY_SETTINGS = {0, 0, 0, 4, 0, 0, 0, 0, 0};

  /** Twice the initial flow control window, which is all that a client may send before SETTINGS. */
  private static final int MAX_BUFFERED_BYTES = 128 * 1024;

  private final MultiProtocolNegotiator negotiator;
  private final GrpcHttp2ConnectionHandler grpc;
  private final ReadinessGate readiness;
  private @Nullable Runnable readinessWaiter;
  private @Nullable Future<?> timer;
  private boolean prefaceSeen;

  ProtocolDetectionHandler(
      MultiProtocolNegotiator negotiator,
      GrpcHttp2ConnectionHandler grpc,
      ReadinessGate readiness) {
    this.readiness = readiness;
    this.negotiator = negotiator;
    this.grpc = grpc;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    scheduleTimeout(ctx, negotiator.timeouts().handshake().toMillis(), () -> closeConnection(ctx));
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    detect(ctx, in);
  }

  private void detect(ChannelHandlerContext ctx, ByteBuf in) {
    ProtocolDetector.Protocol protocol = ProtocolDetector.detect(in);
    if (protocol == ProtocolDetector.Protocol.HTTP1) {
      negotiator.configurePipeline(protocol, ctx, grpc);
      return;
    }
    if (protocol != ProtocolDetector.Protocol.HTTP2 && !readiness.isOpen()) {
      awaitReadiness(ctx, in);
      return;
    }
    if (ProtocolDetector.startsWithHttp2Preface(in) && !prefaceSeen) {
      prefaceSeen = true;
      var unused = ctx.writeAndFlush(Unpooled.wrappedBuffer(EMPTY_SETTINGS));
      scheduleTimeout(
          ctx,
          negotiator.timeouts().firstRequest().toMillis(),
          () -> negotiator.configurePipeline(ProtocolDetector.Protocol.GRPC, ctx, grpc));
    }
    negotiator.configurePipeline(protocol, ctx, grpc);
  }

  private void awaitReadiness(ChannelHandlerContext ctx, ByteBuf in) {
    if (in.readableBytes() > MAX_BUFFERED_BYTES) {
      closeConnection(ctx);
    } else if (readinessWaiter == null) {
      Runnable resume =
          () -> {
            if (!ctx.isRemoved() && ctx.channel().isActive()) {
              detect(ctx, internalBuffer());
            }
          };
      readinessWaiter = () -> ctx.executor().execute(resume);
      readiness.whenOpen(readinessWaiter);
    }
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext ctx) {
    if (readinessWaiter != null) {
      readiness.cancel(readinessWaiter);
    }
    if (timer != null) {
      timer.cancel(false);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
      Channel channel = ctx.channel();
      if (handshake.cause() instanceof NotSslRecordException) {
        HandshakeFailureLogger.CLIENT.logPlaintext(channel.remoteAddress(), channel.localAddress());
      } else {
        HandshakeFailureLogger.CLIENT.logFailure(
            channel.remoteAddress(), channel.localAddress(), handshake.cause());
      }
    }
    super.userEventTriggered(ctx, event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    // Only the class: the message may quote what the client sent.
    LOG.atDebug()
        .addKeyValue("remote-addr", ctx.channel().remoteAddress())
        .addKeyValue("error", cause.getClass().getName())
        .log("closed client connection");
    closeConnection(ctx);
  }

  private static void closeConnection(ChannelHandlerContext ctx) {
    var unused = ctx.close();
  }

  private void scheduleTimeout(ChannelHandlerContext ctx, long millis, Runnable onTimeout) {
    if (timer != null) {
      timer.cancel(false);
    }
    timer =
        ctx.executor()
            .schedule(
                () -> {
                  if (!ctx.isRemoved() && ctx.channel().isActive()) {
                    onTimeout.run();
                  }
                },
                millis,
                TimeUnit.MILLISECONDS);
  }
}
