package io.tidemark.server.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import io.tidemark.server.transport.limits.InboundBytesLimiter;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The request that an HTTP/1.1 connection or an HTTP/2 stream is in the middle of sending: its
 * bytes are counted with those of all others, and it is given so long. Stands in front of the
 * handler that puts bodies together, which holds those bytes. What is refused goes on, in the place
 * of the request, as one that can't be read, so that it is answered in its turn; what comes behind
 * it is dropped.
 *
 * <p>A large body is read only as far as {@link RequestAdmission} admits it; that wait does not
 * count against the client.
 *
 * <p>While an answer is made or sent there is no limit of time; between two requests there is
 * another one. Thread: the connection's event loop.
 */
final class HttpRequestLimiter extends ChannelDuplexHandler implements RequestAdmission.Reader {
  /** A body that comes faster than this, on average, may take longer than the limit. */
  private static final int BYTES_PER_SECOND_MIN = 16 * 1024;

  private static final int PROBE_HEAD_BYTES = 4096;

  private final int bodyBytesMax;
  private final InboundBytesLimiter.Budget budget;
  private final InboundBytesLimiter arriving;
  private final RequestAdmission admission;
  private final TransportConfig.Timeouts timings;
  private @Nullable ChannelHandlerContext at;
  private @Nullable Future<?> timer;

  /** Of the request that arrives; when none does, without meaning. */
  private long sinceNanos;

  private long bytes;
  private long bodyBytes;
  private long promisedBytes;
  private boolean countsHeads;
  private boolean arrives;
  private boolean answered;
  private boolean refused;
  private boolean paused;

  /** Why a request was given up before it was whole. */
  static final class RequestRejectedException extends Exception {
    private static final long serialVersionUID = 1;
    private final int status;

    private RequestRejectedException(int status) {
      super("refused with " + status, null, false, false);
      this.status = status;
    }

    int status() {
      return status;
    }
  }

  HttpRequestLimiter(
      ClientConnection connection,
      int bodyBytesMax,
      InboundBytesLimiter.Budget budget,
      TransportConfig.Timeouts timings) {
    this.bodyBytesMax = bodyBytesMax;
    this.budget = budget;
    this.arriving = budget.open();
    this.admission = connection.admission(this);
    this.timings = timings;
  }

  /** To stand where bytes haven't been made requests of yet: heads count, and take time, too. */
  ChannelHandler heads() {
    countsHeads = true;
    return new RawBytesCounter();
  }

  /** An answer is on its way. */
  void isAnswered() {
    answered = true;
    cancel();
  }

  /** The last of an answer is being written; the client has as long for it as between requests. */
  void isSent() {
    if (!admission.isReceiving()) { // else it is the next request's
      admission.release();
    }
    arm(timings.idle().toNanos(), this::closeIdle);
  }

  /** All answers are written, and the connection goes on. */
  void isQuiet() {
    answered = false;
    if (arrives) {
      // Nothing was read meanwhile, so the client isn't late yet.
      sinceNanos = System.nanoTime();
      arm(timings.request().toNanos(), this::judgeTime);
    } else {
      arm(timings.idle().toNanos(), this::closeIdle);
    }
  }

  @Override
  public void pause() {
    paused = true;
    setAutoRead(false);
  }

  @Override
  public void resume() {
    paused = false;
    if (!answered) {
      setAutoRead(true);
      isQuiet();
    }
  }

  @Override
  public void reject() {
    ChannelHandlerContext ctx = at;
    if (ctx != null) {
      refuse(ctx, 429);
    }
  }

  private void setAutoRead(boolean on) {
    ChannelHandlerContext ctx = at;
    if (ctx != null) {
      ctx.channel().config().setAutoRead(on);
    }
  }

  /** The aggregator asks for more whenever it has an incomplete body, auto-read or not. */
  @Override
  public void read(ChannelHandlerContext ctx) {
    if (paused) {
      setAutoRead(false);
    } else {
      ctx.read();
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    at = ctx;
    begin();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    over();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    over();
    ctx.fireChannelInactive();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (refused) {
      ReferenceCountUtil.release(message);
      return;
    }
    int refusal = refusal(message);
    if (refusal != 0) {
      ReferenceCountUtil.release(message);
      refuse(ctx, refusal);
      return;
    }
    boolean last = message instanceof LastHttpContent;
    ctx.fireChannelRead(message);
    if (last && !refused) {
      whole();
    }
  }

  /** The status that ends the request here; 0 for none. */
  private int refusal(Object message) {
    if (message instanceof HttpRequest request) {
      promisedBytes = promised(request);
      bodyBytes = 0;
      if (promisedBytes > bodyBytesMax) {
        return 413;
      }
      if (!budget.hasRoomFor(promisedBytes)) {
        return 429;
      }
    }
    if (!(message instanceof HttpContent content)) {
      return 0;
    }
    int more = content.content().readableBytes();
    bodyBytes += more;
    if (bodyBytes > bodyBytesMax) {
      return 413;
    }
    if (!countsHeads && !came(more)) {
      return 429;
    }
    // A chunked body that has turned out to be large may grow to any size.
    boolean unbounded = promisedBytes == 0 && bodyBytes > RequestAdmission.WINDOW_BYTES;
    admission.arrived(bodyBytes, unbounded ? bodyBytesMax : promisedBytes);
    return 0;
  }

  private static long promised(HttpRequest request) {
    try {
      return HttpUtil.getContentLength(request, 0L);
    } catch (NumberFormatException unreadable) {
      return 0;
    }
  }

  /** Whether there is room for them. */
  private boolean came(int more) {
    if (!arrives) {
      begin();
    }
    bytes += more;
    boolean room = arriving.arrived(more);
    // The head of a health probe must pass, and is not known for one before it is complete.
    return room || (countsHeads ? bytes <= PROBE_HEAD_BYTES : bytes == 0);
  }

  private void begin() {
    arrives = true;
    sinceNanos = System.nanoTime();
    bytes = 0;
    if (!answered) {
      arm(timings.request().toNanos(), this::judgeTime);
    }
  }

  private void whole() {
    arrives = false;
    arriving.taken();
    admission.received();
    if (!answered) {
      isQuiet();
    }
  }

  private void judgeTime() {
    if (paused) {
      return; // resume() starts the time anew
    }
    long granted =
        timings.request().toNanos() + TimeUnit.SECONDS.toNanos(bytes) / BYTES_PER_SECOND_MIN;
    long left = sinceNanos + granted - System.nanoTime();
    ChannelHandlerContext ctx = at;
    if (left > 0) {
      arm(left, this::judgeTime);
    } else if (ctx != null) {
      refuse(ctx, 408);
    }
  }

  private void refuse(ChannelHandlerContext ctx, int status) {
    refused = true;
    over();
    // With it goes what it has of the body.
    ctx.pipeline().remove(HttpObjectAggregator.class);
    FullHttpRequest refusal =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1, HttpMethod.GET, "/", Unpooled.EMPTY_BUFFER);
    refusal.setDecoderResult(DecoderResult.failure(new RequestRejectedException(status)));
    ctx.fireChannelRead(refusal);
  }

  private void closeIdle() {
    ChannelHandlerContext ctx = at;
    if (ctx != null) {
      var unused = ctx.close();
    }
  }

  private void over() {
    cancel();
    arriving.taken();
    admission.release();
    paused = false;
  }

  private void cancel() {
    Future<?> armed = timer;
    timer = null;
    if (armed != null) {
      armed.cancel(false);
    }
  }

  private void arm(long nanos, Runnable then) {
    cancel();
    ChannelHandlerContext ctx = at;
    if (ctx != null && !refused) {
      timer = ctx.executor().schedule(then, nanos, TimeUnit.NANOSECONDS);
    }
  }

  private final class RawBytesCounter extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ChannelHandlerContext next = at;
      boolean room = !(message instanceof ByteBuf piece) || came(piece.readableBytes());
      if (!refused && room) {
        ctx.fireChannelRead(message);
        return;
      }
      ReferenceCountUtil.release(message);
      if (!refused && next != null) {
        refuse(next, 429);
      }
    }
  }
}
