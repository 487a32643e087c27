package io.tidemark.tools.chaos.history;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Executes operations against one member and records each in a history.
 *
 * <p>Not thread-safe. The history consumer must be thread-safe, because several clients share it.
 */
public final class RecordingClient {
  private final String name;
  private final MemberClient client;
  private final Consumer<KvOperation> history;

  public RecordingClient(String name, MemberClient client, Consumer<KvOperation> history) {
    this.name = name;
    this.client = client;
    this.history = history;
  }

  /** Sends the request without retrying, blocks until it completes, and records the operation. */
  public KvResult execute(KvRequest kvRequest) {
    long startNanos = System.nanoTime();
    KvResult kvResult = send(kvRequest);
    history.accept(new KvOperation(name, kvRequest, startNanos, System.nanoTime(), kvResult));
    return kvResult;
  }

  private KvResult send(KvRequest request) {
    return switch (request) {
      case KvRequest.Put(String key, String value) ->
          toResult(
              client.put(putRequest(key, value)),
              response -> success(response.getHeader(), true, prevKvs(response)));
      case KvRequest.Delete(String key) ->
          toResult(
              client.delete(deleteRequest(StringKeyRange.of(key))),
              response ->
                  success(
                      response.getHeader(), response.getDeleted() > 0, response.getPrevKvsList()));
      case KvRequest.Txn txn -> toResult(client.txn(txnRequest(txn)), RecordingClient::txnSuccess);
      case KvRequest.Read read ->
          toResult(client.range(rangeRequest(read)), RecordingClient::rangeSuccess);
    };
  }

  private static TxnRequest txnRequest(KvRequest.Txn txn) {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    txn.expectedModRevisions()
        .forEach((key, modRevision) -> {
          request
              .addCompareBuilder()
              .setKey(bytes(key))
              .setTarget(Compare.CompareTarget.MOD)
              .setModRevision(modRevision);
          request.addFailureBuilder().getRequestRangeBuilder().setKey(bytes(key));
        });
    txn.puts()
        .forEach((key, value) -> request.addSuccessBuilder().setRequestPut(putRequest(key, value)));
    txn.deletes()
        .forEach(range -> request.addSuccessBuilder().setRequestDeleteRange(deleteRequest(range)));
    return request.build();
  }

  private static RangeRequest rangeRequest(KvRequest.Read read) {
    return RangeRequest.newBuilder()
        .setKey(bytes(read.range().key()))
        .setRangeEnd(bytes(read.range().end()))
        .setLimit(read.limit())
        .setRevision(read.revision())
        .setSerializable(read.serializable())
        .build();
  }

  private static PutRequest putRequest(String key, String value) {
    return PutRequest.newBuilder()
        .setKey(bytes(key))
        .setValue(bytes(value))
        .setPrevKv(true)
        .build();
  }

  private static DeleteRangeRequest deleteRequest(StringKeyRange range) {
    return DeleteRangeRequest.newBuilder()
        .setKey(bytes(range.key()))
        .setRangeEnd(bytes(range.end()))
        .setPrevKv(true)
        .build();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static <T> KvResult toResult(CallResult<T> callResult, Function<T, KvResult> onSuccess) {
    return switch (callResult) {
      case CallResult.Success<T>(T response) -> onSuccess.apply(response);
      case CallResult.Failure<T>(Status status) ->
          isDefiniteFailure(status)
              ? new KvResult.Rejected(callResult.describe())
              : new KvResult.Unknown(callResult.describe());
    };
  }

  /** Returns whether the status guarantees that the operation did not take effect. */
  private static boolean isDefiniteFailure(Status status) {
    return switch (status.getCode()) {
      case INVALID_ARGUMENT, OUT_OF_RANGE, NOT_FOUND, FAILED_PRECONDITION, RESOURCE_EXHAUSTED ->
          true;
      case UNAVAILABLE ->
          "etcdserver: no leader".equals(status.getDescription())
              || EtcdError.TOO_MANY_REQUESTS.message().equals(status.getDescription());
      case UNKNOWN -> "etcdserver: too many requests".equals(status.getDescription());
      default -> false;
    };
  }

  private static KvResult success(ResponseHeader header, boolean changed, List<KeyValue> kvs) {
    return new KvResult.Success(header.getMemberId(), header.getRevision(), changed, kvs);
  }

  private static List<KeyValue> prevKvs(PutResponse response) {
    return response.hasPrevKv() ? List.of(response.getPrevKv()) : List.of();
  }

  private static KvResult txnSuccess(TxnResponse response) {
    List<KeyValue> kvs = new ArrayList<>();
    for (ResponseOp op : response.getResponsesList()) {
      kvs.addAll(prevKvs(op.getResponsePut()));
      kvs.addAll(op.getResponseDeleteRange().getPrevKvsList());
      kvs.addAll(op.getResponseRange().getKvsList());
    }
    kvs.sort(Comparator.comparing(kv -> kv.getKey().toStringUtf8()));
    return success(response.getHeader(), response.getSucceeded(), kvs);
  }

  private static KvResult rangeSuccess(RangeResponse response) {
    ResponseHeader header = response.getHeader();
    return new KvResult.Success(
        header.getMemberId(),
        header.getRevision(),
        false,
        response.getKvsList(),
        response.getCount());
  }
}
