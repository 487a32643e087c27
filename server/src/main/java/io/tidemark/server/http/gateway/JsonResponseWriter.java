package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import io.grpc.Status;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.http.StreamingBody;
import io.tidemark.server.rpc.CallAttributes;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Produces the HTTP response of a gateway call. Messages stay serialized, and the next chunk of
 * JSON is printed only when the socket has taken the previous one. The queue is bounded by the
 * call's backpressure.
 *
 * <p>Confined to the connection's event loop, which serves other connections between two chunks.
 */
final class JsonResponseWriter implements StreamingBody {
  private static final Logger LOG = LoggerFactory.getLogger(JsonResponseWriter.class);
  private static final int MIN_CHUNK_BYTES = 4 * 1024;
  private static final int MAX_CHUNK_BYTES = 64 * 1024;

  /** A message, or some fields of a unary response. */
  private record Part(ByteString bytes, boolean last, Runnable onWritten) {}

  private final GatewayRoute route;
  private final ScheduledExecutorService eventLoop;
  private final CompletableFuture<ServerHttpResponse> response = new CompletableFuture<>();
  private final Queue<Part> parts = new ArrayDeque<>(2);
  private JsonResponsePrinter printer;
  private @Nullable Sink sink;

  /** The size so far of a line that is being measured for {@link Sink#beginMessage}, or 0. */
  private long measuredBytes;

  private int unwrittenBytes;
  private boolean drainScheduled;
  private @Nullable Status endStatus;
  private boolean closed;

  JsonResponseWriter(GatewayRoute route, ScheduledExecutorService eventLoop) {
    this.route = route;
    this.eventLoop = eventLoop;
    this.printer = newPrinter();
  }

  /** Returns how much JSON is held, besides the message itself, while a message is sent. */
  static int chunkBytes(long messageBytes) {
    return (int) Math.max(MIN_CHUNK_BYTES, Math.min(messageBytes / 2, MAX_CHUNK_BYTES));
  }

  CompletableFuture<ServerHttpResponse> response() {
    return response;
  }

  /**
   * Queues a message of a stream, or some whole fields of a unary response.
   *
   * @param onWritten runs when the socket has taken their JSON; may never run after an abort
   */
  void write(ByteString bytes, Runnable onWritten) {
    if (!closed && endStatus == null) {
      parts.add(new Part(bytes, route.serverStreaming(), onWritten));
      response.complete(ServerHttpResponse.streamingJson(this));
      drain();
    }
  }

  /**
   * Ends the response after what is queued.
   *
   * @param rest the fields of a unary response that have not been passed to {@link #write}
   */
  void end(Status status, ByteString rest) {
    boolean unary = !route.serverStreaming();
    if (!status.isOk() && !response.isDone()) {
      closed = true;
      response.complete(unary ? JsonErrors.unaryError(status) : JsonErrors.streamError(status));
    } else if (!status.isOk() && unary) {
      abort(); // status 200 has been sent, and the document has no place for an error
    } else if (!closed && !(unary && respondAtOnce(rest))) {
      if (unary) {
        parts.add(new Part(rest, true, () -> {}));
      }
      endStatus = status;
      response.complete(ServerHttpResponse.streamingJson(this));
      drain();
    }
  }

  /** Sends a unary response with its {@code Content-Length}, if it fits into the smallest chunk. */
  private boolean respondAtOnce(ByteString message) {
    if (response.isDone() || message.size() > MIN_CHUNK_BYTES) {
      return false;
    }
    JsonResponsePrinter whole = newPrinter();
    whole.feed(message, true);
    ByteString json = whole.next(MIN_CHUNK_BYTES);
    closed = !whole.hasNext();
    return closed && response.complete(ServerHttpResponse.json(200, json));
  }

  /** Drops what is queued. If the body is incomplete, the client gets a transport error. */
  void abort() {
    if (!closed) {
      closed = true;
      parts.clear();
      printer = newPrinter();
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
    try {
      while (!parts.isEmpty() && !drainScheduled && unwrittenBytes < MIN_CHUNK_BYTES) {
        printChunk(parts.element(), out);
      }
    } catch (RuntimeException e) {
      LOG.atError().addKeyValue("method", route.method()).setCause(e).log("failed to send JSON");
      abort();
    }
    Status status = endStatus;
    if (status != null && parts.isEmpty() && !closed) {
      closed = true;
      if (!status.isOk()) {
        out.write(ByteString.copyFromUtf8(JsonErrors.streamErrorLine(status)), true, () -> {});
      }
      out.end();
    }
  }

  private void printChunk(Part part, Sink out) {
    boolean first = !printer.hasNext();
    if (first) {
      printer.feed(part.bytes(), part.last());
    }
    ByteString chunk = printer.next(chunkBytes(part.bytes().size()));
    boolean partEnds = !printer.hasNext();
    if (partEnds && part.last()) {
      printer = newPrinter();
    }
    if (measuredBytes > 0 || (first && !partEnds && route.serverStreaming() && out.needsSize())) {
      measuredBytes += chunk.size();
      if (partEnds) {
        out.beginMessage(measuredBytes);
        measuredBytes = 0;
        printer.feed(part.bytes(), true);
      }
      scheduleDrain();
      return;
    }
    Runnable onWritten = partEnds ? parts.remove().onWritten() : () -> {};
    int size = chunk.size();
    unwrittenBytes += size;
    out.write(
        chunk,
        partEnds && part.last(),
        () -> {
          unwrittenBytes -= size;
          scheduleDrain();
          onWritten.run();
        });
  }

  private void scheduleDrain() {
    if (!drainScheduled && !parts.isEmpty()) {
      drainScheduled = true;
      Runnable resume =
          () -> {
            drainScheduled = false;
            drain();
          };
      CallAttributes.executeInNextIteration(eventLoop, resume);
    }
  }

  private JsonResponsePrinter newPrinter() {
    Descriptor type = route.responsePrototype().getDescriptorForType();
    return route.serverStreaming()
        ? new JsonResponsePrinter("{\"result\":", type, "}\n")
        : new JsonResponsePrinter("", type, "");
  }
}
