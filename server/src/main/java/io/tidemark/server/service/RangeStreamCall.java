package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeStreamResponse;
import io.tidemark.common.memory.MessageEncoder;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RepeatableRead;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.kv.KvReader;
import io.tidemark.statemachine.kv.RangeChunkIterator;

/**
 * A RangeStream call. Each message is read on a scan thread when the socket has taken the previous
 * one. As in etcd, a compaction past the revision of the range fails the call at its next message.
 */
final class RangeStreamCall {
  /** A message may have this multiple of its target size, or of 1 MiB, if the heap has room. */
  private static final long MAX_CHUNK_SIZE_FACTOR = 16;

  private final ServiceContext context;
  private final RangeRequest request;
  private final Responder responder;
  private final PinnedView pin;

  private RangeStreamCall(
      ServiceContext context, RangeRequest request, Responder responder, PinnedView pin) {
    this.context = context;
    this.request = request;
    this.responder = responder;
    this.pin = pin;
    responder.setOnDoneHandler(pin::close);
  }

  /**
   * Starts a call. Runs on a scan thread, after the read barrier if there is one.
   *
   * @param chunkBytes the target size of its messages
   */
  static void start(
      ServiceContext context, RangeRequest request, Responder responder, int chunkBytes) {
    ReadHandler reads = context.readHandler();
    long maxBytes =
        Math.min(MAX_CHUNK_SIZE_FACTOR * Math.max(1 << 20, chunkBytes), reads.maxResponseBytes());
    try (ReadView view = reads.openViewOrFail(checker -> checker.checkRange(request), responder)) {
      if (view != null) {
        new RangeStreamCall(context, request, responder, view.pin())
            .readNext(new RangeChunkIterator(view, request, chunkBytes, maxBytes));
      }
    }
  }

  private void readNext(RangeChunkIterator from) {
    // A range that is not sorted by key is a single message, of up to the largest response size.
    boolean oversize = !KvReader.canReadInChunks(request);
    context.readHandler().submitPinned(pin, oversize, responder, view -> send(from, view));
  }

  private void send(RangeChunkIterator from, ReadView view) {
    responder.enterStage(CallStage.REPLY);
    long revision = request.getRevision() > 0 ? request.getRevision() : view.revision();
    if (context.store().compactRevision() > revision) {
      responder.fail(EtcdError.COMPACTED);
      return;
    }
    RangeChunkIterator chunks = from.copy(view);
    ByteString message = nextMessage(chunks, view);
    RepeatableRead again = same -> nextMessage(from.copy(same), same);
    responder.sendInParts(
        message,
        message.size(),
        context.readHandler().newSource(view, again, message.size(), responder),
        chunks.hasNext() ? () -> readNext(chunks) : responder::complete);
  }

  /** Returns a RangeStreamResponse. Only the last one has a header. */
  private ByteString nextMessage(RangeChunkIterator chunks, ReadView view) {
    ByteString fields = RangeRead.nextFields(chunks);
    ByteString header =
        chunks.hasNext()
            ? ByteString.EMPTY
            : context.responseHeaders().encodeField(view.revision());
    return MessageEncoder.fieldPrefix(
            RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, header.size() + fields.size())
        .concat(header)
        .concat(fields);
  }
}
