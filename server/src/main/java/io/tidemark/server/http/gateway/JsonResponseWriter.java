package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import io.grpc.Status;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.flow.ResponseWriter;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.http.StreamingBody;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Produces the HTTP response of a gateway call. What is added is printed at once, and its JSON is
 * charged to the pool until the socket has taken it.
 *
 * <p>Confined to the connection's event loop.
 */
final class JsonResponseWriter implements StreamingBody, ResponseWriter {
  /** The heap of a chunk that waits in the transport, however small it is. */
  private static final int CHUNK_OVERHEAD_BYTES = 200;

  private static final ByteString NEWLINE = ByteString.copyFromUtf8("\n");

  /**
   * Measures the line that some fields would make on their own. The sum over the fields of a
   * message is a few bytes more than its line, which is padded with spaces if it must have that
   * size.
   *
   * @param type null for a unary response, whose size is never needed
   */
  private record Sizer(@Nullable Descriptor type) implements ToLongFunction<List<ByteString>> {
    @Override
    public long applyAsLong(List<ByteString> fields) {
      if (type == null) {
        return 0;
      }
      JsonResponsePrinter printer = newLinePrinter(type);
      ByteString bytes = ByteString.copyFrom(fields);
      long size = NEWLINE.size() + printer.print(List.of(), false).size();
      for (int from = 0; from < bytes.size(); from += MemoryPool.MAX_PART_BYTES) {
        int to = Math.min(bytes.size(), from + MemoryPool.MAX_PART_BYTES);
        size += printer.print(List.of(bytes.substring(from, to)), false).size();
      }
      return size + printer.print(List.of(), true).size();
    }
  }

  /**
   * Some JSON.
   *
   * @param lineSize the announced size of the line that it starts, or 0
   * @param endsMessage whether it is the last of its message, which in a stream ends with a newline
   */
  private record Chunk(long lineSize, ByteString json, boolean endsMessage, Runnable onWritten) {}

  private final GatewayRoute route;
  private final Descriptor type;
  private final ConnectionMemory memory;
  private final Charge unsent;
  private final CompletableFuture<ServerHttpResponse> response = new CompletableFuture<>();

  /** The chunks that wait for {@link #send}, or for the sink. */
  private final Deque<Chunk> chunks = new ArrayDeque<>(2);

  private @Nullable JsonResponsePrinter printer;
  private @Nullable Sink sink;

  /** The size of a started line, until its first chunk is added. */
  private long lineSize;

  /** What the sink still expects of a line whose size it has been told. */
  private long remainingLineBytes;

  private @Nullable Status endStatus;
  private boolean closed;

  JsonResponseWriter(GatewayRoute route, ConnectionMemory memory) {
    this.route = route;
    this.type = route.responsePrototype().getDescriptorForType();
    this.memory = memory;
    this.unsent = memory.newBufferCharge();
  }

  CompletableFuture<ServerHttpResponse> response() {
    return response;
  }

  /** JSON is larger than its source, and the window of an HTTP response is not known here. */
  @Override
  public int room(Runnable onRoom) {
    return Math.max(memory.smallBytes(), memory.partBytes() / 4);
  }

  @Override
  public ToLongFunction<List<ByteString>> sizer() {
    return new Sizer(route.serverStreaming() ? type : null);
  }

  @Override
  public void addMessage(List<ByteString> bytes) {
    startMessage(0);
    addPart(bytes, true);
  }

  @Override
  public void startMessage(long size) {
    lineSize = route.serverStreaming() ? size : 0;
    printer =
        route.serverStreaming() ? newLinePrinter(type) : new JsonResponsePrinter("", type, "");
  }

  private static JsonResponsePrinter newLinePrinter(Descriptor type) {
    return new JsonResponsePrinter("{\"result\":", type, "}");
  }

  @Override
  public void addPart(List<ByteString> bytes, boolean last) {
    if (printer != null && !closed && endStatus == null) {
      chunks.add(new Chunk(lineSize, printer.print(bytes, last), last, () -> {}));
    }
    lineSize = 0;
    printer = last ? null : printer;
  }

  @Override
  public void send(Runnable onWritten) {
    Chunk last = chunks.pollLast();
    if (last != null) {
      chunks.add(new Chunk(last.lineSize, last.json, last.endsMessage, onWritten));
      response.complete(ServerHttpResponse.streamingJson(this));
      drain();
    }
  }

  /** The sink flushes by itself. */
  @Override
  public void flush() {}

  /**
   * Ends the response after what has been sent.
   *
   * @param message the response of a unary call, unless that was sent in parts
   */
  void end(Status status, @Nullable ByteString message) {
    boolean unary = !route.serverStreaming();
    if (closed) {
      return;
    }
    if (!response.isDone() && !status.isOk()) {
      closed = true;
      response.complete(unary ? JsonErrors.unaryError(status) : JsonErrors.streamError(status));
    } else if (!response.isDone() && unary) {
      closed = true;
      List<ByteString> bytes = message == null ? List.of() : List.of(message);
      response.complete(
          ServerHttpResponse.json(200, new JsonResponsePrinter("", type, "").print(bytes, true)));
    } else if (printer != null || (unary && !status.isOk())) {
      abort(); // status 200 has been sent, and half a document has no place for an error
    } else {
      endStatus = status;
      response.complete(ServerHttpResponse.streamingJson(this));
      drain();
    }
  }

  /** Drops what is unsent. If the body is incomplete, the client gets a transport error. */
  void abort() {
    if (!closed) {
      closed = true;
      chunks.clear();
      if (sink != null) {
        sink.abort();
      }
    }
  }

  @Override
  public void start(Sink openSink) {
    sink = openSink;
    if (closed) {
      openSink.abort();
    }
    drain();
  }

  private void drain() {
    Sink out = sink;
    if (out == null) {
      return;
    }
    for (Chunk chunk = chunks.poll(); chunk != null; chunk = chunks.poll()) {
      write(chunk, out);
    }
    Status status = endStatus;
    if (status != null && !closed) {
      closed = true;
      if (!status.isOk()) {
        out.write(ByteString.copyFromUtf8(JsonErrors.streamErrorLine(status)), true, () -> {});
      }
      out.end();
    }
  }

  private void write(Chunk chunk, Sink out) {
    if (chunk.lineSize > 0 && out.beginMessage(chunk.lineSize)) {
      remainingLineBytes = chunk.lineSize;
    }
    ByteString json = chunk.json;
    remainingLineBytes = Math.max(0, remainingLineBytes - json.size());
    if (chunk.endsMessage && route.serverStreaming()) {
      String padding = " ".repeat((int) Math.max(0, remainingLineBytes - NEWLINE.size()));
      json = json.concat(ByteString.copyFromUtf8(padding).concat(NEWLINE));
      remainingLineBytes = 0;
    }
    int bytes = json.size() + CHUNK_OVERHEAD_BYTES;
    Runnable onWritten = chunk.onWritten;
    unsent.add(bytes);
    out.write(
        json,
        chunk.endsMessage,
        () -> {
          unsent.add(-bytes);
          onWritten.run();
        });
  }
}
