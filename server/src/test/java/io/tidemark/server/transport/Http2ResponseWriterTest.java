package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import io.tidemark.server.transport.Http2FrameClient.Frame;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the frames that the server writes past gRPC, and the header that names their stream. */
@Timeout(30)
final class Http2ResponseWriterTest {
  /** A length prefix, and a {@code BytesValue} of "abc". */
  private static final ByteString MESSAGE = ByteString.fromHex("0000000005" + "0a03616263");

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
