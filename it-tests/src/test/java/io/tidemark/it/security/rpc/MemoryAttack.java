package io.tidemark.it.security.rpc;

import com.google.protobuf.ByteString;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPOutputStream;

/**
 * Sends one {@link HostileRequest} many times, over one protocol, and ends each call in one way.
 */
record MemoryAttack(HostileRequest request, Protocol protocol, Ending ending) {
  /** How long a round waits for a member that applies backpressure or has no leader. */
  private static final long ROUND_TIMEOUT_MILLIS = 100;

  enum Protocol {
    GRPC,
    GRPC_GZIP,
    HTTP_1,
    HTTP_2,
    WEBSOCKET
  }

  enum Ending {
    /** The client reads the response. */
    COMPLETED,
    /** The client neither reads nor closes. Half of its requests lack their end. */
    ABANDONED,
    /** The client resets the stream or closes the connection as soon as it has sent the request. */
    CANCELLED
  }

  static List<MemoryAttack> of(FuzzSeed seed) {
    List<MemoryAttack> all = new ArrayList<>();
    for (HostileRequest request : HostileRequest.of(seed)) {
      for (Protocol protocol : Protocol.values()) {
        for (Ending ending : Ending.values()) {
          all.add(new MemoryAttack(request, protocol, ending));
        }
      }
    }
    all.removeIf(attack -> !attack.isGrpc() && seed.path() == null);
    all.removeIf(attack ->
        attack.request.shape().equals(HostileRequest.FRAGMENTS)
            && attack.protocol != Protocol.WEBSOCKET);
    return all;
  }

  private boolean isGrpc() {
    return protocol == Protocol.GRPC || protocol == Protocol.GRPC_GZIP;
  }

  /**
   * Runs the attack in rounds, each of which would take about 6 MB if the member retained it.
   *
   * @param token empty for a client that has not logged in
   * @param check runs after each round, while the abandoned calls are open
   */
  void run(EventLoopGroup eventLoops, int port, String token, int rounds, Runnable check)
      throws IOException, InterruptedException {
    ByteString message = isGrpc() ? request.message().get() : request.json().get();
    boolean http2 = isGrpc() || protocol == Protocol.HTTP_2;
    int repeats = isGrpc() || message.size() < 1_000 ? request.repeats() : 1;
    byte[] body = HostileRequest.repeat(frame(message), repeats).toByteArray();
    int calls =
        message.size() > 1_000 ? 4 : http2 && repeats == 1 && request.headers() == 0 ? 1_000 : 40;
    Bootstrap bootstrap =
        new Bootstrap()
            .group(eventLoops)
            .channel(NioSocketChannel.class)
            .remoteAddress("127.0.0.1", port);
    List<Channel> connections = new ArrayList<>();
    try {
      for (int round = 0; round < rounds; round++) {
        CountDownLatch ended = new CountDownLatch(calls);
        for (int i = 0; i < calls; i++) {
          Call call = new Call(token, Unpooled.wrappedBuffer(body), i, ended);
          if (!http2 || i == 0) {
            connections.add(
                bootstrap.handler(http2 ? http2Client() : call).connect().sync().channel());
          }
          if (http2) {
            var unused =
                new Http2StreamChannelBootstrap(connections.get(connections.size() - 1))
                    .handler(call)
                    .open();
          }
        }
        var unused = ended.await(ROUND_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        check.run();
      }
    } finally {
      connections.forEach(Channel::close);
    }
  }

  private ChannelHandler http2Client() {
    Http2Settings settings =
        new Http2Settings().initialWindowSize(ending == Ending.ABANDONED ? 0 : 1 << 20);
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel channel) {
        channel
            .pipeline()
            .addLast(
                Http2FrameCodecBuilder.forClient()
                    .initialSettings(settings)
                    .gracefulShutdownTimeoutMillis(0)
                    .build(),
                new Http2MultiplexHandler(new Discard()),
                new Discard());
      }
    };
  }

  private ByteString frame(ByteString message) throws IOException {
    if (request.shape().equals(HostileRequest.FRAGMENTS)) {
      return ByteString.fromHex(
          "018000000000" + "00810000000020".repeat(message.size()) + "808000000000");
    }
    ByteString payload = message;
    if (protocol == Protocol.GRPC_GZIP) {
      ByteString.Output compressed = ByteString.newOutput();
      try (OutputStream gzip = new GZIPOutputStream(compressed)) {
        message.writeTo(gzip);
      }
      payload = compressed.toByteString();
    }
    int size = payload.size();
    ByteBuffer prefix = ByteBuffer.allocate(14);
    if (isGrpc()) {
      prefix.put((byte) (protocol == Protocol.GRPC ? 0 : 1)).putInt(size);
    } else if (protocol == Protocol.WEBSOCKET) { // RFC 6455, section 5.2, with a mask of zeros
      prefix.put((byte) 0x81).put((byte) (0x80 | (size > 0xffff ? 127 : Math.min(size, 126))));
      if (size > 0xffff) {
        prefix.putLong(size);
      } else if (size >= 126) {
        prefix.putShort((short) size);
      }
      prefix.putInt(0);
    }
    return ByteString.copyFrom(prefix.flip()).concat(payload);
  }

  @Override
  public String toString() {
    return request + " " + protocol + " " + ending;
  }

  @ChannelHandler.Sharable
  private static class Discard extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ReferenceCountUtil.release(message);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable rejected) {}
  }

  /** One call, on an HTTP/2 stream or a connection of its own. */
  private final class Call extends Discard {
    private final String token;
    private final ByteBuf body;
    private final boolean incomplete;
    private final boolean first;
    private final CountDownLatch ended;
    private boolean upgrading;

    Call(String token, ByteBuf body, int number, CountDownLatch ended) {
      this.token = token;
      this.body = body;
      this.incomplete = ending == Ending.ABANDONED && number % 2 == 0;
      this.first = number == 0;
      this.ended = ended;
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
      Http2Headers headers = new DefaultHttp2Headers();
      if (!token.isEmpty()) {
        headers.add("authorization", token);
      }
      // HTTP/1.1 allows headers of 1 MiB.
      int fields = request.headers() * (ctx.channel().parent() == null && first ? 60 : 1);
      for (int i = 0; i < fields; i++) {
        headers.add("x" + i, "");
      }
      if (ctx.channel().parent() == null) {
        sendHttp1(ctx, headers);
        return;
      }
      headers
          .method("POST")
          .scheme("http")
          .authority("localhost")
          .path(isGrpc() ? "/" + request.seed().name() : request.seed().path());
      if (isGrpc()) {
        headers
            .add("content-type", "application/grpc")
            .add("te", "trailers")
            .add("grpc-encoding", "gzip");
      }
      var unused = ctx.write(new DefaultHttp2HeadersFrame(headers));
      send(ctx, new DefaultHttp2DataFrame(body, !incomplete));
    }

    private void sendHttp1(ChannelHandlerContext ctx, Http2Headers headers) {
      upgrading = protocol == Protocol.WEBSOCKET;
      if (upgrading) {
        headers
            .add("connection", "upgrade")
            .add("upgrade", "websocket")
            .add("sec-websocket-version", "13")
            .add("sec-websocket-key", "A".repeat(22) + "==");
      } else {
        headers.add("connection", "close").addInt("content-length", body.readableBytes());
      }
      StringBuilder head =
          new StringBuilder(
              (upgrading ? "GET " : "POST ")
                  + request.seed().path()
                  + " HTTP/1.1\r\nhost: localhost\r\n");
      headers.forEach(
          field -> head.append(field.getKey()).append(':').append(field.getValue()).append("\r\n"));
      var unused =
          ctx.writeAndFlush(Unpooled.copiedBuffer(head + "\r\n", StandardCharsets.US_ASCII));
      body.writerIndex(body.writerIndex() - (incomplete ? 1 : 0));
      if (!upgrading) {
        send(ctx, body);
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      super.channelRead(ctx, message);
      if (upgrading) {
        upgrading = false;
        send(ctx, body);
      }
    }

    private void send(ChannelHandlerContext ctx, Object data) {
      ctx.channel().config().setAutoRead(ending != Ending.ABANDONED);
      ChannelFuture sent = ctx.writeAndFlush(data);
      if (ending == Ending.CANCELLED) {
        sent.addListener(written -> ctx.executor().execute(ctx::close));
      }
      (ending == Ending.ABANDONED ? sent : ctx.channel().closeFuture())
          .addListener(done -> ended.countDown());
    }
  }
}
