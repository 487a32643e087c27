package io.tidemark.server.transport.http2;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Settings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The frames come from Netty's own writer, on whose buffers the handler relies. */
class BdpPingThrottleTest {
  private static final long BDP_PING = 0x02041010090e0707L;
  private static final byte PING = Http2FrameTypes.PING;
  private static final byte DATA = Http2FrameTypes.DATA;

  private final EmbeddedChannel channel =
      new EmbeddedChannel(new BdpPingThrottle(), new ChannelOutboundHandlerAdapter());
  private final ChannelHandlerContext ctx = channel.pipeline().lastContext();
  private final DefaultHttp2FrameWriter writer = new DefaultHttp2FrameWriter();

  @BeforeEach
  void acknowledgesTheFirstPingAtOnce() {
    channel.freezeTime();
    acknowledge(BDP_PING);
    assertEquals(List.of(PING), sentFrames());
  }

  @Test
  void smallResponsesGetOneAcknowledgementInAnInterval() {
    data(new byte[100]);
    acknowledge(BDP_PING);
    advance(BdpPingThrottle.INTERVAL_NANOS - 1);
    assertEquals(List.of(DATA), sentFrames());
    advance(1);
    assertEquals(List.of(PING), sentFrames());
    advance(BdpPingThrottle.INTERVAL_NANOS);
    acknowledge(BDP_PING);
    assertEquals(List.of(PING), sentFrames());
  }

  @Test
  void transferThatFillsTheWindowIsNotDelayed() {
    acknowledge(BDP_PING);
    for (int frame = 0; frame < 4; frame++) {
      data(new byte[16 * 1024]);
    }
    acknowledge(BDP_PING);
    assertEquals(List.of(DATA, DATA, PING, DATA, DATA, PING), sentFrames());
    advance(BdpPingThrottle.INTERVAL_NANOS);
    assertEquals(List.of(), sentFrames());
  }

  @Test
  void keepalivesAndFurtherPingsAreNotHeld() {
    acknowledge(0);
    assertEquals(List.of(PING), sentFrames());
    acknowledge(BDP_PING);
    acknowledge(BDP_PING);
    assertEquals(List.of(PING), sentFrames());
  }

  @Test
  void everyFrameArrivesWholeAndEveryPingIsAcknowledged() {
    byte[] likeAnAck = ByteBufUtil.decodeHexDump("00000806010000000002041010090e0707");
    Random random = new Random(1);
    int pings = 0;
    int likeAcks = 0;
    for (int step = 0; step < 2000; step++) {
      switch (random.nextInt(7)) {
        case 0 -> {
          acknowledge(BDP_PING);
          pings++;
        }
        case 1 -> {
          data(likeAnAck);
          likeAcks++;
        }
        case 2 -> data(new byte[random.nextInt(1 << random.nextInt(17))]);
        case 3 -> {
          var headers = new DefaultHttp2Headers().add("name", "~".repeat(random.nextInt(40_000)));
          var unused =
              writer.writeHeaders(ctx, 1, headers, random.nextInt(3), false, ctx.newPromise());
        }
        case 4 -> {
          var unused =
              writer.writeSettings(ctx, new Http2Settings().initialWindowSize(1), ctx.newPromise());
        }
        case 5 -> {
          var unused =
              writer.writeGoAway(ctx, 1, 0, Unpooled.wrappedBuffer(likeAnAck), ctx.newPromise());
        }
        default -> advance(random.nextLong(BdpPingThrottle.INTERVAL_NANOS / 2));
      }
    }
    advance(BdpPingThrottle.INTERVAL_NANOS);
    List<Byte> frames = sentFrames();
    assertEquals(pings, Collections.frequency(frames, PING));
    assertTrue(Collections.frequency(frames, DATA) >= likeAcks);
    for (int i = 1; i < frames.size(); i++) {
      assertTrue(frames.get(i) != Http2FrameTypes.CONTINUATION || frames.get(i - 1) != PING);
    }
  }

  private void acknowledge(long payload) {
    var unused = writer.writePing(ctx, true, payload, ctx.newPromise());
  }

  private void data(byte[] payload) {
    var unused =
        writer.writeData(ctx, 1, Unpooled.wrappedBuffer(payload), 0, false, ctx.newPromise());
  }

  private void advance(long nanos) {
    channel.advanceTimeBy(nanos, NANOSECONDS);
    channel.runPendingTasks();
  }

  /** Returns the types of the frames since the last call, which must end with a whole frame. */
  private List<Byte> sentFrames() {
    channel.flush();
    ByteBuf all = Unpooled.buffer();
    for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
      all.writeBytes(part);
      part.release();
    }
    List<Byte> types = new ArrayList<>();
    while (all.isReadable()) {
      int length = all.readUnsignedMedium();
      types.add(all.readByte());
      all.skipBytes(1 + Integer.BYTES + length);
    }
    return types;
  }
}
