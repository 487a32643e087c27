package io.tidemark.server.transport.http2;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WriteCoalescingHandlerTest {
  private final EmbeddedChannel channel = new EmbeddedChannel(new WriteCoalescingHandler());

  private List<ByteString> flushed() {
    channel.flush();
    List<ByteString> buffers = new ArrayList<>();
    for (ByteBuf buffer = channel.readOutbound(); buffer != null; buffer = channel.readOutbound()) {
      buffers.add(ByteString.copyFrom(buffer.nioBuffer()));
      buffer.release();
    }
    return buffers;
  }

  @Test
  void writesOfAnySizeKeepOrderAndAreReleased() {
    Random random = new Random(1);
    List<ByteString> sent = new ArrayList<>();
    List<ByteBuf> chunks = new ArrayList<>();
    List<ChannelFuture> writes = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      byte[] bytes = new byte[random.nextInt(1 << random.nextInt(15))];
      random.nextBytes(bytes);
      sent.add(ByteString.copyFrom(bytes));
      chunks.add(Unpooled.buffer().writeBytes(bytes));
      writes.add(channel.pipeline().write(chunks.get(i)));
    }
    writes.forEach(write -> assertFalse(write.isDone()));
    assertEquals(ByteString.copyFrom(sent), ByteString.copyFrom(flushed()));
    writes.forEach(write -> assertTrue(write.isSuccess()));
    chunks.forEach(chunk -> assertEquals(0, chunk.refCnt()));
  }

  @Test
  void smallWritesAreCoalesced() {
    for (int i = 0; i <= WriteCoalescingHandler.MAX_BUFFER_BYTES / Long.BYTES; i++) {
      var unused = channel.pipeline().write(Unpooled.copyLong(i));
    }
    assertEquals(
        List.of(WriteCoalescingHandler.MAX_BUFFER_BYTES, Long.BYTES),
        flushed().stream().map(ByteString::size).toList());
  }

  @Test
  void pendingWritesFailWhenChannelCloses() {
    ChannelFuture write = channel.pipeline().write(Unpooled.copyLong(1));
    channel.unsafe().close(channel.voidPromise());
    channel.runPendingTasks();
    assertInstanceOf(ClosedChannelException.class, write.cause());
  }
}
