package io.tidemark.it.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;

/** A client that makes one call over a {@link SlowLink} of its own, and never retries. */
final class SlowClient implements AutoCloseable {
  enum Protocol {
    GRPC,
    HTTP,
    WEBSOCKET
  }

  /** The responses of a call. */
  interface Responses<R> {
    /** Blocks for the next one. Throws if the call has ended. */
    R next() throws Exception;
  }

  private static final JsonFormat.Printer JSON = JsonFormat.printer().preservingProtoFieldNames();
  private static final HttpClient WEBSOCKETS = HttpClient.newHttpClient();
  private static final String RESULT = "{\"result\":";

  final SlowLink link;
  private final Protocol protocol;
  private final int windowBytes;
  private final Map<String, String> headers = new HashMap<>();
  private volatile Closeable connection = () -> {};

  /**
   * Creates a client that has yet to connect.
   *
   * @param windowBytes the flow-control window of gRPC. With a large one, the socket fills first.
   */
  SlowClient(SlowLink link, Protocol protocol, int windowBytes) {
    this.link = link;
    this.protocol = protocol;
    this.windowBytes = windowBytes;
  }

  void addHeader(String name, String value) {
    headers.put(name, value);
  }

  /** Sends all requests of a call. {@code path} is the method's route in the gateway. */
  <Q extends Message, R extends Message> Responses<R> call(
      MethodDescriptor<Q, R> method, String path, List<Q> requests) throws IOException {
    if (protocol == Protocol.GRPC) {
      return callGrpc(method, requests);
    }
    StringBuilder body = new StringBuilder();
    for (Q request : requests) {
      body.append(JSON.omittingInsignificantWhitespace().print(request));
    }
    boolean stream = !method.getType().serverSendsOneMessage();
    Responses<String> texts =
        protocol == Protocol.HTTP
            ? post(path, body.toString(), stream)
            : openWebSocket(path, body.toString());
    return () -> {
      String json = texts.next().strip();
      if (stream) {
        assertTrue(json.startsWith(RESULT) && json.endsWith("}"), "a message is not one result");
        json = json.substring(RESULT.length(), json.length() - 1);
      }
      R empty = method.parseResponse(InputStream.nullInputStream());
      Message.Builder response = empty.newBuilderForType();
      JsonFormat.parser().merge(json, response);
      return method.parseResponse(response.build().toByteString().newInput());
    };
  }

  private <Q, R> Responses<R> callGrpc(MethodDescriptor<Q, R> method, List<Q> requests) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", link.port())
            .usePlaintext()
            .disableRetry()
            .directExecutor()
            .flowControlWindow(windowBytes)
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    connection = channel::shutdownNow;
    Metadata metadata = new Metadata();
    headers.forEach((name, value) ->
        metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
    BlockingQueue<Callable<R>> received = new LinkedBlockingQueue<>();
    ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            received.add(() -> response);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            received.add(failure(status));
          }
        },
        metadata);
    call.request(Integer.MAX_VALUE);
    requests.forEach(call::sendMessage);
    call.halfClose();
    return () -> received.take().call();
  }

  /** Returns the body of a unary call, and each chunk of a stream. */
  private Responses<String> post(String path, String body, boolean stream) throws IOException {
    Socket socket = new Socket("127.0.0.1", link.port());
    connection = socket;
    StringBuilder head = new StringBuilder("POST /v3/" + path + " HTTP/1.1\r\nHost: a\r\n");
    headers.forEach((name, value) -> head.append("Grpc-Metadata-" + name + ": " + value + "\r\n"));
    head.append("Content-Length: " + body.length() + "\r\n\r\n");
    socket.getOutputStream().write((head + body).getBytes(UTF_8));
    InputStream in = new BufferedInputStream(socket.getInputStream());
    assertEquals("HTTP/1.1 200 OK", readLine(in));
    int length = -1;
    for (String line = readLine(in); !line.isEmpty(); line = readLine(in)) {
      if (line.toLowerCase(Locale.ROOT).startsWith("content-length: ")) {
        length = Integer.parseInt(line.substring(line.indexOf(' ') + 1));
      }
    }
    if (length >= 0) {
      String whole = new String(in.readNBytes(length), UTF_8);
      return () -> whole;
    }
    return () -> {
      StringBuilder text = new StringBuilder(readChunk(in));
      if (stream) {
        assertEquals(text.length() - 1, text.indexOf("\n"), "the end of the line in its chunk");
      } else {
        for (String chunk = readChunk(in); !chunk.isEmpty(); chunk = readChunk(in)) {
          text.append(chunk);
        }
      }
      return text.toString();
    };
  }

  private static String readChunk(InputStream in) throws IOException {
    String chunk = new String(in.readNBytes(Integer.parseInt(readLine(in), 16)), UTF_8);
    assertTrue(readLine(in).isEmpty(), "a chunk is longer than its size");
    return chunk;
  }

  private static String readLine(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the connection has been closed");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  private Responses<String> openWebSocket(String path, String request) {
    BlockingQueue<Callable<String>> received = new LinkedBlockingQueue<>();
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          private StringBuilder text = new StringBuilder();

          @Override
          public CompletionStage<?> onText(WebSocket socket, CharSequence data, boolean last) {
            text.append(data);
            if (last) {
              received.add(text::toString);
              text = new StringBuilder();
            }
            return WebSocket.Listener.super.onText(socket, data, last);
          }

          @Override
          public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
            received.add(failure(status + " " + reason));
            return WebSocket.Listener.super.onClose(socket, status, reason);
          }

          @Override
          public void onError(WebSocket socket, Throwable error) {
            received.add(failure(error));
          }
        };
    URI uri = URI.create("ws://127.0.0.1:" + link.port() + "/v3/" + path);
    WebSocket socket = WEBSOCKETS.newWebSocketBuilder().buildAsync(uri, listener).join();
    connection = socket::abort;
    socket.sendText(request, true).join();
    return () -> received.take().call();
  }

  private static <R> Callable<R> failure(Object cause) {
    return () -> {
      throw new EOFException("the call has ended: " + cause);
    };
  }

  @Override
  public void close() throws IOException {
    connection.close();
    link.close();
  }
}
