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
import io.tidemark.server.request.ReadCall;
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
  private final ReadCall call;
  private final RangeScan scan;
  private final int chunkBytes;
  private final long maxBytes;
  private final long headerRevision;
  private final PinnedView pin;

  private RangeStreamCall(
      ServiceContext context, ReadCall call, RangeScan scan, int chunkBytes, ReadView view) {
    this.context = context;
    this.call = call;
    this.scan = scan;
    this.chunkBytes = chunkBytes;
    this.maxBytes =
        Math.min(
            MAX_CHUNK_SIZE_FACTOR * Math.max(1 << 20, chunkBytes),
            context.readHandler().maxResponseBytes());
    this.headerRevision = view.revision();
    this.pin = view.pinRevision(scan.revision());
    call.responder().onDone(pin::close);
  }

  /**
   * Starts a call. Does not block.
   *
   * @param chunkBytes the target size of its messages
   */
  static void start(
      ServiceContext context, RangeRequest request, Responder responder, int chunkBytes) {
    ReadCall call = context.readHandler().newCall(responder);
    RangeQuery query = RangeEvaluator.toQuery(request);
    context.startScan(
        !request.getSerializable(),
        permissionChecker -> permissionChecker.checkRange(request),
        call,
        view -> {
          view.measureOnly();
          RangeScan scan = view.scan(query, EarlierWrites.NONE, RangeResponse.KVS_FIELD_NUMBER);
          return () ->
              new RangeStreamCall(context, call, scan, chunkBytes, view)
                  .readNext(0, query.isInKeyOrder() ? FIRST_KEYS : Integer.MAX_VALUE);
        });
  }

  private void readNext(long offset, long keys) {
    call.submitPinned(
        pin,
        scan.largestBytes(),
        view -> {
          if (context.store().compactRevision() > scan.revision()) {
            return () -> call.responder().fail(EtcdError.COMPACTED);
          }
          ByteString kvs = readKvs(view, offset, keys);
          return () -> send(view, offset, keys, kvs);
        });
  }

  private void send(ReadView view, long offset, long keys, ByteString kvs) {
    Responder responder = call.responder();
    responder.enterStage(CallStage.REPLY);
    long end = offset + kvs.size();
    long nextKeys =
        kvs.size() < chunkBytes / 2
            ? Math.min(keys * 2, Integer.MAX_VALUE)
            : kvs.size() > 2L * chunkBytes ? Math.max(1, keys / 2) : keys;
    ByteString message = toMessage(offset, kvs);
    RepeatableRead again = later -> toMessage(offset, readKvs(later, offset, keys));
    responder.sendInParts(
        message,
        message.size(),
        call.newSource(view.pinRevision(scan.revision()), again, message.size()),
        end < scan.bytes() ? () -> readNext(end, nextKeys) : responder::complete);
  }

  private ByteString readKvs(ReadView view, long offset, long keys) {
    return scan.bytes() == 0 ? ByteString.EMPTY : view.read(scan, offset, keys, maxBytes);
  }

  /**
   * Returns a RangeStreamResponse. Only the last one has a header, {@code more} and {@code count}.
   */
  private ByteString toMessage(long offset, ByteString kvs) {
    ByteString fields =
        offset + kvs.size() < scan.bytes()
            ? kvs
            : context
                .responseHeaders()
                .encodeField(headerRevision)
                .concat(kvs)
                .concat(ResponseEncoder.rangeTail(scan.more(), scan.count()));
    return MessageEncoder.field(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, fields);
  }
}
