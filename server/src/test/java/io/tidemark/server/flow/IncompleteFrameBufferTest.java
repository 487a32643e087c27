package io.tidemark.server.flow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

final class IncompleteFrameBufferTest {
  private static final String PREFACE = "00".repeat(24);
  private static final String HEADERS = "000002010000000001" + "aaaa";

  private final AtomicLong charged = new AtomicLong();

  private static ByteBuf bytes(String hex) {
    return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
  }

  private EmbeddedChannel http2() {
    EmbeddedChannel channel =
        new EmbeddedChannel(IncompleteFrameBuffer.forHttp2(charged::addAndGet));
    channel.writeInbound(bytes(PREFACE));
    assertEquals(PREFACE, ByteBufUtil.hexDump(channel.<ByteBuf>readInbound()));
    return channel;
  }

  /** Sends the units in reads of every size, and expects exactly the whole ones after each read. */
  private void assertUnits(Supplier<EmbeddedChannel> channels, String... units) {
    String all = String.join("", units);
    for (int step = 2; step <= all.length(); step += 2) {
      EmbeddedChannel channel = channels.get();
      StringBuilder passed = new StringBuilder();
      StringBuilder expected = new StringBuilder();
      int whole = 0;
      for (int start = 0; start < all.length(); start += step) {
        int end = Math.min(all.length(), start + step);
        channel.writeInbound(bytes(all.substring(start, end)));
        for (ByteBuf read = channel.readInbound(); read != null; read = channel.readInbound()) {
          passed.append(ByteBufUtil.hexDump(read));
        }
        while (whole < units.length && expected.length() + units[whole].length() <= end) {
          expected.append(units[whole++]);
        }
        assertEquals(expected.toString(), passed.toString());
        assertTrue(2 * charged.get() >= end - passed.length());
      }
      assertEquals(0, charged.get());
    }
  }

  @Test
  void passesWholeFramesAndHeaderBlocks() {
    assertUnits(
        this::http2,
        "000000040000000000",
        HEADERS + "000001090000000001bb" + "000001090400000001cc",
        "000003000100000001dddddd");
  }

  @Test
  void passesWholeRecordsAndPlaintext() {
    assertUnits(
        () -> new EmbeddedChannel(IncompleteFrameBuffer.forTls(charged::addAndGet)),
        "1603010002aaaa",
        "1703030003bbbbbb",
        "474554202f",
        "20",
        "48");
  }

  @Test
  void closesAtAnEndlessHeaderBlock() {
    EmbeddedChannel channel = http2();
    channel.writeInbound(bytes(HEADERS + "000000090000000001".repeat(15_000)));
    assertFalse(channel.isOpen());
  }
}
