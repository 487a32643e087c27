package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import io.tidemark.server.flow.CallKind;
import io.tidemark.server.flow.ClientConnection;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.rpc.MethodRegistry;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests pipelined HTTP/1.1 requests from a client that is slow to read the responses. */
final class PipelinedRequestsTest {
  /** Writes that the client has not read yet. */
  private final Deque<ChannelPromise> unread = new ArrayDeque<>();

  private final List<String> handledPaths = new ArrayList<>();
  private final MemoryPool pool = new MemoryPool(1 << 20, 1 << 20);
  private final EmbeddedChannel channel = new EmbeddedChannel();

  PipelinedRequestsTest() {
    MethodRegistry methods = new MethodRegistry(1 << 20);
    ClientConnection connection = ClientConnection.install(channel, pool, methods.clients());
    channel
        .pipeline()
        .addLast(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void write(ChannelHandlerContext ctx, Object message, ChannelPromise written) {
                ReferenceCountUtil.release(message);
                unread.add(written);
              }
            },
            new HttpConnectionHandler(
                request -> {
                  handledPaths.add(request.path());
                  return CompletableFuture.completedFuture(ServerHttpResponse.text(200, "hello"));
                },
                HttpAccessPolicy.allowAll(),
                /* http1= */ true,
                new HttpRequestLimiter(
                    connection, methods, 1 << 20, TransportConfig.Timeouts.defaults())));
  }

  private static FullHttpRequest get(String path) {
    FullHttpRequest request =
        new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, path);
    request.headers().set(HttpHeaderNames.HOST, "a");
    return request;
  }

  private void read() {
    unread.remove().setSuccess();
    channel.runPendingTasks();
  }

  @Test
  void handlesNextRequestOnlyAfterPreviousResponseIsWritten() {
    FullHttpRequest last = get("/3");
    last.headers().set(HttpHeaderNames.CONNECTION, "close");
    channel.writeInbound(get("/1"), get("/2"), last);
    assertEquals(List.of("/1"), handledPaths);
    assertEquals(1, unread.size());
    assertFalse(channel.config().isAutoRead());
    read();
    assertEquals(List.of("/1", "/2"), handledPaths);
    assertEquals(1, unread.size());
    read();
    assertEquals(List.of("/1", "/2", "/3"), handledPaths);
    assertTrue(pool.usedBytes() < ClientConnection.HEAP_BYTES + 2 * CallKind.HTTP_HEAP_BYTES);
    assertTrue(channel.isOpen());
    read();
    assertFalse(channel.isOpen());
    assertEquals(0, pool.usedBytes());
  }

  /** The codec keeps a buffer for its longest line, which an idle connection is not charged for. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "GET /hello?%s HTTP/1.1\r\nHost: a\r\n\r\n",
        "GET /hello HTTP/1.1\r\nHost: a\r\nX: %s\r\n\r\n",
        "POST /hello HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1;%s\r\na\r\n0\r\n\r\n",
        "POST /hello HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n0\r\nX: %s\r\n\r\n"
      })
  void requestWithALongLineIsServedAndEndsItsConnection(String request) throws Exception {
    try (TestTransportServer plain = TestTransportServer.open(TestTransportServer.Wire.PLAIN);
        Socket socket = plain.connect("http/1.1")) {
      String requests =
          request.formatted("x".repeat(3_000)).repeat(9) + request.formatted("x".repeat(13_000));
      socket.getOutputStream().write(requests.getBytes(StandardCharsets.US_ASCII));
      String responses =
          new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
      assertEquals(10, Pattern.compile("200 OK").matcher(responses).results().count());
    }
  }
}
