package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.transport.Http2FrameClient.Frame;
import io.tidemark.server.transport.TestTransportServer.Wire;
import io.tidemark.server.transport.TransportConfig.Keepalive;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests each way in which the server gives up a connection with an open call. The call may be a
 * write that has been applied, so the client must get nothing that makes it repeat the call: no
 * reset, no status, and no GOAWAY that excludes its stream.
 */
@Timeout(60)
@Tag("slow")
final class AbandonedCallsTest {
  enum Cause {
    STOP,
    STOP_AFTER_DRAIN,
    FATAL_ERROR,
    UNANSWERED_PING,
    TOO_MANY_PINGS
  }

  static Stream<Arguments> cases() {
    return Stream.of(Cause.values())
        .flatMap(cause ->
            Stream.of(
                Arguments.of(cause, Wire.PLAIN, false),
                Arguments.of(cause, Wire.PLAIN, true),
                Arguments.of(cause, Wire.TLS, true)));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void connectionClosesWithoutEndingTheCall(Cause cause, Wire wire, boolean responding)
      throws Exception {
    Keepalive keepalive =
        cause == Cause.UNANSWERED_PING
            ? new Keepalive(Duration.ofSeconds(5), Duration.ofSeconds(1), Duration.ofMillis(100))
            : TestTransportServer.DEFAULT_KEEPALIVE;
    try (TestTransportServer server = TestTransportServer.open(wire, keepalive);
        Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.call("/" + TestTransportServer.NEVER.getFullMethodName());
      Responder call = server.pendingReplies.take();
      if (responding) { // with more than the client's window takes
        call.sendAndClose(BytesValue.of(ByteString.copyFrom(new byte[1 << 20])));
        client.read(Http2FrameClient.DATA);
      }

      switch (cause) {
        case STOP -> server.close();
        case STOP_AFTER_DRAIN -> {
          server.transport.drain();
          client.read(Http2FrameClient.GOAWAY);
          server.close();
        }
        case FATAL_ERROR -> {
          server.transport.disconnect();
          call.sendAndClose(BytesValue.getDefaultInstance());
        }
        case TOO_MANY_PINGS -> client.pings(20);
        case UNANSWERED_PING -> {}
      }

      assertEquals(
          List.of(), readToEnd(client).stream().filter(AbandonedCallsTest::endsCall).toList());
    }
  }

  private static List<Frame> readToEnd(Http2FrameClient client) {
    List<Frame> frames = new ArrayList<>();
    IOException end =
        assertThrows(
            IOException.class,
            () -> {
              while (true) {
                frames.add(client.read());
              }
            });
    assertFalse(end instanceof SocketTimeoutException, "the connection is still open");
    return frames;
  }

  private static boolean endsCall(Frame frame) {
    return switch (frame.type()) {
      case Http2FrameClient.RST_STREAM, Http2FrameClient.HEADERS -> true;
      case Http2FrameClient.GOAWAY -> frame.payload().asReadOnlyByteBuffer().getInt() == 0;
      default -> false;
    };
  }
}
