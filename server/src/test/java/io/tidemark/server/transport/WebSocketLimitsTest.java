package io.tidemark.server.transport;

import static io.tidemark.server.testing.RawWebSocket.BINARY;
import static io.tidemark.server.testing.RawWebSocket.CONTINUATION;
import static io.tidemark.server.testing.RawWebSocket.FINAL;
import static io.tidemark.server.testing.RawWebSocket.PING;
import static io.tidemark.server.testing.RawWebSocket.TEXT;
import static io.tidemark.server.testing.RawWebSocket.frame;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.util.ReferenceCountUtil;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.MemoryPool;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the limits on the memory that a WebSocket client can hold. The client in these tests never
 * reads.
 */
final class WebSocketLimitsTest {
  private static final int MAX_MESSAGE_BYTES = 1000;

  private final MemoryPool pool = new MemoryPool(10_000, 10_000);
  private final EmbeddedChannel channel = new EmbeddedChannel(new HttpServerCodec());
  private final ConnectionMemory memory =
      pool.open(new ClientAccount("client"), channel.eventLoop(), channel::close);
  private final WebSocketConnection socket =
      new WebSocketConnection(channel.pipeline(), MAX_MESSAGE_BYTES, memory, written -> {});
  private final List<String> written = new ArrayList<>();

  WebSocketLimitsTest() {
    channel.freezeTime();
    channel
        .pipeline()
        .addBefore(
            channel.pipeline().context(socket).name(),
            null,
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(ChannelHandlerContext ctx, Object frame, ChannelPromise promise) {
                written.add(
                    frame instanceof CloseWebSocketFrame close
                        ? "close " + close.statusCode()
                        : frame.getClass().getSimpleName());
                ReferenceCountUtil.release(frame);
              }
            });
  }

  @AfterEach
  void everythingIsReleased() {
    assertFalse(channel.finishAndReleaseAll());
    assertEquals(0, usedBytes());
  }

  private long usedBytes() {
    return memory.heapBytes() + memory.bufferBytes();
  }

  private void receive(byte[] bytes) {
    channel.writeInbound(channel.alloc().buffer().writeBytes(bytes));
  }

  private void advance(int seconds) {
    channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
    channel.runPendingTasks();
  }

  private void assertClosed(int code) {
    assertEquals(List.of("close " + code), written);
    assertEquals(0, usedBytes());
  }

  @Test
  void readingPausesWhileMessagesWait() {
    receive(frame(FINAL | TEXT, "a"));
    receive(frame(FINAL | TEXT, "b"));
    advance(3600);
    assertEquals(ByteString.copyFromUtf8("a"), socket.poll());
    assertFalse(channel.config().isAutoRead());
    assertEquals(ByteString.copyFromUtf8("b"), socket.poll());
    assertTrue(channel.config().isAutoRead());
    assertEquals(513, usedBytes());
    assertNull(socket.poll());
    assertEquals(0, usedBytes());
    assertEquals(List.of(), written);
  }

  @Test
  void pingsOfAClientThatDoesNotReadHoldOnePong() {
    for (int i = 0; i < 100; i++) {
      receive(frame(FINAL | PING, "p"));
    }
    advance(3600);
    assertEquals(List.of("PongWebSocketFrame"), written);
    assertEquals(0, usedBytes());
  }

  @Test
  void oversizedFrameIsRejectedByItsHeader() {
    receive(Arrays.copyOf(frame(FINAL | BINARY, "x".repeat(MAX_MESSAGE_BYTES + 1)), 8));
    assertClosed(1009);
  }

  @Test
  void oversizedFragmentedMessageIsRejected() {
    receive(frame(TEXT, "x".repeat(MAX_MESSAGE_BYTES)));
    receive(frame(CONTINUATION, "x"));
    assertClosed(1009);
  }

  @Test
  void endlessFragmentsCostTheConnection() {
    receive(frame(TEXT, ""));
    for (int i = 0; i < 100 && channel.isOpen(); i++) {
      receive(frame(CONTINUATION, ""));
    }
    assertFalse(channel.isOpen());
  }

  @Test
  void messageMayTakeAnyTime() {
    byte[] frame = frame(FINAL | TEXT, "abc");
    receive(Arrays.copyOf(frame, 7));
    advance(3600);
    receive(Arrays.copyOfRange(frame, 7, frame.length));
    assertEquals(ByteString.copyFromUtf8("abc"), socket.poll());
  }

  @Test
  void startOfTheNextFrameIsCountedAndDoesNotRetainThePreviousFrame() {
    byte[] large = frame(FINAL | TEXT, "x".repeat(MAX_MESSAGE_BYTES));
    ByteBuf start = Unpooled.buffer().writeBytes(large, 0, large.length - 1);
    channel.writeInbound(start);
    channel.writeInbound(Unpooled.buffer().writeByte('x').writeBytes(large, 0, 9));
    assertEquals(0, start.refCnt());
    assertEquals(ByteString.copyFromUtf8("x".repeat(MAX_MESSAGE_BYTES)), socket.poll());
    assertNull(socket.poll());
    assertEquals(513, usedBytes());
  }

  @Test
  void fragmentThatArrivesWithThePreviousMessageIsCounted() {
    channel.writeInbound(Unpooled.copiedBuffer(frame(FINAL | TEXT, "a"), frame(TEXT, "abc")));
    assertEquals(ByteString.copyFromUtf8("a"), socket.poll());
    assertNull(socket.poll());
    assertEquals(515 + WebSocketConnection.FRAGMENT_OVERHEAD_BYTES, usedBytes());
  }

  @Test
  void unmaskedFrameIsAProtocolError() {
    receive(new byte[] {(byte) (FINAL | TEXT), 1, 'a'});
    assertClosed(1002);
  }
}
