package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.common.flow.Limit;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.server.request.RepeatableRead;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.kv.KvReader;
import io.tidemark.statemachine.kv.RangeChunkIterator;
import io.tidemark.statemachine.kv.ResponseEncoder;
import org.jspecify.annotations.Nullable;

/**
 * The read of a Range call. A range in key order can have any size, because it is read in chunks:
 * to add up their sizes if it is too large to build on the heap, since a gRPC message starts with
 * its length, and again as the client takes them.
 *
 * <p>Used by one read thread at a time.
 */
final class RangeRead implements RepeatableRead {
  private final ServiceContext context;
  private final RangeRequest request;
  private final Responder responder;

  /** The size of the response without its header. */
  private long bodyBytes;

  // The start of the chunk that was read last, and of the one after it.
  private @Nullable Position current;
  private @Nullable Position next;

  private record Position(RangeChunkIterator chunks, long offset) {}

  RangeRead(ServiceContext context, RangeRequest request, Responder responder) {
    this.context = context;
    this.request = request;
    this.responder = responder;
  }

  /** Reads a chunk, and returns it as fields of a RangeResponse. */
  static ByteString nextFields(RangeChunkIterator chunks) {
    RangeResult chunk = chunks.next();
    return chunks.hasNext()
        ? chunk.kvs()
        : chunk.kvs().concat(ResponseEncoder.rangeTail(chunk.more(), chunk.count()));
  }

  /** Returns the response, or null if it is so large that it must be measured first. */
  @Override
  public @Nullable ByteString apply(ReadView view) {
    RangeResult result;
    try {
      result = KvReader.range(view, request);
    } catch (ResponseTooLargeException e) {
      if (!KvReader.canReadInChunks(request)) {
        throw e;
      }
      context.store().counters().countRange();
      PinnedView pin = view.pin();
      responder.setOnDoneHandler(pin::close);
      measure(pin, newIterator(view));
      return null;
    }
    context.store().counters().countRange();
    ByteString tail = ResponseEncoder.rangeTail(result.more(), result.count());
    bodyBytes = (long) result.kvs().size() + tail.size();
    return context.responseHeaders().encodeField(view.revision()).concat(result.kvs()).concat(tail);
  }

  private RangeChunkIterator newIterator(ReadView view) {
    return new RangeChunkIterator(view, request, CHUNK_BYTES, 2 * CHUNK_BYTES);
  }

  /** Measures one chunk in each task, so that concurrent scans share the threads fairly. */
  private void measure(PinnedView pin, RangeChunkIterator from) {
    context
        .readHandler()
        .submitPinned(
            pin,
            false,
            responder,
            view -> {
              RangeChunkIterator chunks = from.copy(view);
              bodyBytes += nextFields(chunks).size();
              ByteString header = context.responseHeaders().encodeField(view.revision());
              if (header.size() + bodyBytes > Integer.MAX_VALUE) { // the limit of protobuf
                responder.reject(Limit.RESPONSE_SIZE, RpcStatus.RESPONSE_TOO_LARGE);
              } else if (chunks.hasNext()) {
                measure(pin, chunks);
              } else {
                responder.enterStage(CallStage.REPLY);
                responder.sendInParts(
                    header,
                    header.size() + bodyBytes,
                    context.readHandler().newSource(view, this, CHUNK_BYTES, responder),
                    responder::complete);
                pin.close();
              }
            });
  }

  @Override
  public ByteString readAgain(ReadView view, long remainingBytes) {
    if (!KvReader.canReadInChunks(request)) {
      return RepeatableRead.super.readAgain(view, remainingBytes);
    }
    long offset = bodyBytes - remainingBytes;
    while (true) {
      if (current == null) {
        current = new Position(newIterator(view), 0);
      } else if (next != null && next.offset <= offset) {
        current = next;
      }
      RangeChunkIterator chunks = current.chunks.copy(view);
      ByteString fields = nextFields(chunks);
      next = new Position(chunks, current.offset + fields.size());
      if (offset < next.offset) {
        return fields.substring((int) (offset - current.offset));
      }
    }
  }
}
