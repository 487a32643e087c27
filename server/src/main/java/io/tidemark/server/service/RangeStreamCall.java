package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RangeStreamResponse;
import io.tidemark.common.memory.MessageEncoder;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.read.EarlierWrites;
import io.tidemark.mvcc.read.RangeScan;
import io.tidemark.server.request.RepeatableRead;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.kv.ResponseEncoder;

/**
 * A RangeStream call. Each message is read on a scan thread when the socket has taken the previous
 * one. As in etcd, the first has at most 10 keys, and that number then doubles or halves to keep
 * the messages near a target size. A compaction past the revision of the range fails the call at
 * its next message.
 */
final class RangeStreamCall {
  private static final long FIRST_KEYS = 10;

  /**
   * A message ends early at this multiple of its target size, or of 1 MiB, or of what the heap has.
   */
  private static final long MAX_CHUNK_SIZE_FACTOR = 16;

  private final ServiceContext context;
  private final Responder responder;
  private final RangeScan scan;
  private final int chunkBytes;
  private final long maxBytes;
  private final PinnedView pin;

  private RangeStreamCall(
      ServiceContext context, Responder responder, RangeScan scan, int chunkBytes, PinnedView pin) {
    this.context = context;
    this.responder = responder;
    this.scan = scan;
    this.chunkBytes = chunkBytes;
    this.maxBytes =
        Math.min(
            MAX_CHUNK_SIZE_FACTOR * Math.max(1 << 20, chunkBytes),
            context.readHandler().maxResponseBytes());
    this.pin = pin;
    responder.setOnDoneHandler(pin::close);
  }

  /**
   * Starts a call, on a scan thread.
   *
   * @param chunkBytes the target size of its messages
   */
  static void start(
      ServiceContext context,
      RangeRequest request,
      Responder responder,
      int chunkBytes,
      ReadView view) {
    view.measureOnly();
    RangeQuery query = RangeEvaluator.toQuery(request);
    RangeScan scan = view.scan(query, EarlierWrites.NONE, RangeResponse.KVS_FIELD_NUMBER);
    new RangeStreamCall(context, responder, scan, chunkBytes, view.pin())
        .readNext(0, query.isInKeyOrder() ? FIRST_KEYS : Integer.MAX_VALUE);
  }

  private void readNext(long offset, long keys) {
    context
        .readHandler()
        .submitPinned(pin, scan.readBytes(), responder, view -> send(view, offset, keys));
  }

  private void send(ReadView view, long offset, long keys) {
    responder.enterStage(CallStage.REPLY);
    long revision = scan.query().revision() > 0 ? scan.query().revision() : view.revision();
    if (context.store().compactRevision() > revision) {
      responder.fail(EtcdError.COMPACTED);
      return;
    }
    ByteString kvs = readKvs(view, offset, keys);
    long end = offset + kvs.size();
    long nextKeys =
        kvs.size() < chunkBytes / 2
            ? Math.min(keys * 2, Integer.MAX_VALUE)
            : kvs.size() > 2L * chunkBytes ? Math.max(1, keys / 2) : keys;
    ByteString message = toMessage(view, offset, kvs);
    RepeatableRead again = same -> toMessage(same, offset, readKvs(same, offset, keys));
    responder.sendInParts(
        message,
        message.size(),
        context
            .readHandler()
            .newSource(view, again, Math.max(message.size(), scan.readBytes()), responder),
        end < scan.bytes() ? () -> readNext(end, nextKeys) : responder::complete);
  }

  private ByteString readKvs(ReadView view, long offset, long keys) {
    ByteString kvs = scan.bytes() == 0 ? ByteString.EMPTY : view.read(scan, offset, keys, maxBytes);
    scan.evict();
    return kvs;
  }

  /**
   * Returns a RangeStreamResponse. Only the last one has a header, {@code more} and {@code count}.
   */
  private ByteString toMessage(ReadView view, long offset, ByteString kvs) {
    ByteString fields =
        offset + kvs.size() < scan.bytes()
            ? kvs
            : context
                .responseHeaders()
                .encodeField(view.revision())
                .concat(kvs)
                .concat(ResponseEncoder.rangeTail(scan.more(), scan.count()));
    return MessageEncoder.field(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, fields);
  }
}
