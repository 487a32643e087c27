package io.tidemark.server.transport;

import static io.netty.handler.codec.http2.Http2CodecUtil.FRAME_HEADER_LENGTH;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.Future;
import io.tidemark.clusterconfig.tls.HandshakeFailureLogger;
import io.tidemark.server.rpc.ReadinessGate;
import io.tidemark.server.transport.http2.GrpcConnection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes HTTP/2 from HTTP/1.1 by the first bytes of a connection, without consuming them. A
 * request to upgrade to h2c is served as HTTP/1.1, which the protocol allows.
 *
 * <p>Until a starting member has caught up with a leader ({@link ReadinessGate}), it sends an
 * HTTP/2 client no SETTINGS frame before that client's first request. gRPC clients wait for that
 * frame, as they do for a starting etcd, so their load balancers pick other members; HTTP probes do
 * not wait for it. Correctness does not depend on this, because the gate also checks each call.
 *
 * <p>Confined to the connection's event loop.
 *
 * <p>Compare etcd's {@code cmux}.
 */
final class ProtocolDetectionHandler extends ByteToMessageDecoder {
  private static final Logger LOG = LoggerFactory.getLogger(ProtocolDetectionHandler.class);
  private static final int PREFACE_START = 'P' << 16 | 'R' << 8 | 'I';
  private static final int PREFACE_BYTES = 24;

  /**
   * Limit on the bytes buffered while a starting member waits for an HTTP/2 client's first request;
   * beyond it, the connection is set up anyway. Clients normally send far less.
   */
  private static final int MAX_BUFFERED_BYTES = 16 * 1024;

  private final MultiProtocolNegotiator negotiator;
  private final GrpcConnection grpc;
  private final ReadinessGate readiness;
  private @Nullable Runnable readinessWaiter;
  private @Nullable Future<?> timer;

  ProtocolDetectionHandler(
      MultiProtocolNegotiator negotiator, GrpcConnection grpc, ReadinessGate readiness) {
    this.readiness = readiness;
    this.negotiator = negotiator;
    this.grpc = grpc;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    long millis = negotiator.timeouts().handshake().toMillis();
    timer = ctx.executor().schedule(() -> ctx.close(), millis, TimeUnit.MILLISECONDS);
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    detect(ctx, in);
  }

  private void detect(ChannelHandlerContext ctx, ByteBuf in) {
    if (in.readableBytes() < 3) {
      return;
    }
    boolean http2 = in.getUnsignedMedium(in.readerIndex()) == PREFACE_START;
    if (!http2 || readiness.isOpen() || hasRequest(in)) {
      negotiator.configurePipeline(http2, ctx, grpc);
    } else {
      awaitReadiness(ctx);
    }
  }

  private static boolean hasRequest(ByteBuf in) {
    for (int frame = in.readerIndex() + PREFACE_BYTES;
        frame + FRAME_HEADER_LENGTH <= in.writerIndex();
        frame += FRAME_HEADER_LENGTH + in.getUnsignedMedium(frame)) {
      if (in.getByte(frame + 3) == Http2FrameTypes.HEADERS) {
        return true;
      }
    }
    return in.readableBytes() > MAX_BUFFERED_BYTES;
  }

  private void awaitReadiness(ChannelHandlerContext ctx) {
    if (readinessWaiter == null) {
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
    // Log only the exception class, because the message may quote client data.
    LOG.atDebug()
        .addKeyValue("remote-addr", ctx.channel().remoteAddress())
        .addKeyValue("error", cause.getClass().getName())
        .log("closed client connection");
    var unused = ctx.close();
  }
}
