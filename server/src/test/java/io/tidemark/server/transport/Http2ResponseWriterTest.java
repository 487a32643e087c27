package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Int64Value;
import io.grpc.MethodDescriptor;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.flow.MessageCursor;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.transport.Http2FrameClient.Frame;
import java.nio.ByteBuffer;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the frames that the server writes past gRPC, and the header that names their stream. */
@Timeout(30)
final class Http2ResponseWriterTest {
  /** A length prefix, and a {@code BytesValue} of "abc". */
  private static final ByteString MESSAGE = ByteString.fromHex("0000000005" + "0a03616263");

  private static final ByteString REFUSED_STREAM = ByteString.fromHex("00000007");

  @Test
  void partsGoBetweenTheHeadersAndTrailersOfTheirOwnStream() throws Exception {
    try (TestTransportServer server = TestTransportServer.open(TestTransportServer.Wire.PLAIN);
        Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.openStream(1, headers(TestTransportServer.ECHO_STREAM));
      client.decodeHeaders(client.read(Http2FrameClient.HEADERS));

      // The forged header names the other stream.
      client.openStream(
          3, headers(TestTransportServer.ECHO_IN_PARTS).add("tidemark-stream-id", "1"));
      client.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, 3, MESSAGE.toByteArray());

      assertEquals("200", client.decodeHeaders(nextOfAStream(client)).status().toString());
      assertEquals(new Frame(Http2FrameClient.DATA, 0, 3, MESSAGE), nextOfAStream(client));
      Frame trailers = nextOfAStream(client);
      assertEquals(3, trailers.stream());
      assertEquals("0", client.decodeHeaders(trailers).get("grpc-status").toString());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void streamsOfABlockedConnectionShareOnePart(boolean lowersInitialWindow) throws Exception {
    int calls = 500;
    int lastStream = 2 * calls - 1;
    try (TestTransportServer server = TestTransportServer.open(TestTransportServer.Wire.PLAIN);
        Http2FrameClient client = Http2FrameClient.connect(server)) {
      ByteString request = Int64Value.of(30_000).toByteString();
      byte[] message =
          ByteBuffer.allocate(5 + request.size())
              .put((byte) 0)
              .putInt(request.size())
              .put(request.toByteArray())
              .array();
      for (int stream = 1; stream <= lastStream; stream += 2) {
        client.openStream(stream, headers(TestTransportServer.BIG));
        client.write(Http2FrameClient.DATA, Http2FrameClient.END_STREAM, stream, message);
      }
      for (int started = 0; started < calls; ) {
        started +=
            client.decodeHeaders(client.read(Http2FrameClient.HEADERS)).contains(":status") ? 1 : 0;
      }
      client.ping(1);
      assertTrue(client.read(Http2FrameClient.PING).isPingAck());
      assertTrue(server.transport.pool().usedBufferBytes() <= 2 * MemoryPool.MAX_PART_BYTES);

      // The buffers that are queued now wait for their own streams, and must not block the last.
      if (lowersInitialWindow) {
        client.write(Http2FrameClient.SETTINGS, 0, 0, new byte[] {0, 4, 0, 0, 0, 0});
      }
      byte[] increment = ByteBuffer.allocate(4).putInt(1 << 30).array();
      client.write(Http2FrameClient.WINDOW_UPDATE, 0, 0, increment);
      client.write(Http2FrameClient.WINDOW_UPDATE, 0, lastStream, increment);
      int bytes = 0;
      for (Frame frame = client.read();
          frame.stream() != lastStream || frame.type() == Http2FrameClient.DATA;
          frame = client.read()) {
        bytes += frame.stream() == lastStream ? frame.payload().size() : 0;
      }
      assertEquals(5 + 4 + 30_000, bytes);
    }
  }

  /** A refused write would be repeated by the client, and so be applied twice. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAReadIsRefusedInTheMiddleOfItsMessage(boolean write) throws Exception {
    try (TestTransportServer server = TestTransportServer.open(TestTransportServer.Wire.PLAIN);
        Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.call("/" + TestTransportServer.NEVER.getFullMethodName());
      Responder responder = server.pendingReplies.take();
      CountDownLatch released = new CountDownLatch(2);
      responder.onDone(released::countDown);
      if (write) {
        responder.onApplied(ByteString.EMPTY);
      }
      MessageCursor.Source expired =
          new MessageCursor.Source() {
            @Override
            public void read(long remainingBytes, Consumer<ByteString> onRead) {
              responder.fail(EtcdError.COMPACTED);
            }

            @Override
            public void close() {
              released.countDown();
            }
          };
      responder.sendInParts(MESSAGE, 2L * MESSAGE.size(), expired, responder::complete);

      assertEquals("200", client.decodeHeaders(nextOfAStream(client)).status().toString());
      assertEquals(5 + MESSAGE.size(), nextOfAStream(client).payload().size());
      Frame end = nextOfAStream(client);
      if (write) {
        assertEquals(
            EtcdError.TIMEOUT.message(), client.decodeHeaders(end).get("grpc-message").toString());
      } else {
        assertEquals(new Frame(Http2FrameClient.RST_STREAM, 0, 1, REFUSED_STREAM), end);
      }
      released.await();
      client.ping(1);
      assertTrue(client.read(Http2FrameClient.PING).isPingAck());
    }
  }

  private static Frame nextOfAStream(Http2FrameClient client) throws Exception {
    Frame frame = client.read();
    return frame.stream() == 0 ? nextOfAStream(client) : frame;
  }

  private static Http2Headers headers(MethodDescriptor<?, ?> method) {
    return new DefaultHttp2Headers()
        .method("POST")
        .scheme("http")
        .path("/" + method.getFullMethodName())
        .authority("a")
        .add("content-type", "application/grpc")
        .add("te", "trailers");
  }
}
