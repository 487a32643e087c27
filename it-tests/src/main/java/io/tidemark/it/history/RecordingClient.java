package io.tidemark.it.history;

import com.google.protobuf.ByteString;
import io.grpc.Status;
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
import io.tidemark.it.client.CallResult;
import io.tidemark.it.client.MemberClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A client of one member that writes down each attempt. One thread uses it; what it writes to must
 * accept any thread.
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

  /** Sends the request once, blocks until it ends, and records it. */
  public KvResult perform(KvRequest action) {
    long began = System.nanoTime();
    KvResult outcome = action.on(new Sender());
    history.accept(new KvOperation(name, action, began, System.nanoTime(), outcome));
    return outcome;
  }

  private final class Sender implements KvRequest.Visitor<KvResult> {
    @Override
    public KvResult put(KvRequest.Put put) {
      return outcome(
          client.put(putRequest(put.key(), put.value())),
          response -> done(response.getHeader(), true, previous(response)));
    }

    @Override
    public KvResult delete(KvRequest.Delete delete) {
      return outcome(
          client.delete(deleteRequest(StringKeyRange.of(delete.key()))),
          response ->
              done(response.getHeader(), response.getDeleted() > 0, response.getPrevKvsList()));
    }

    @Override
    public KvResult txn(KvRequest.Txn txn) {
      TxnRequest.Builder request = TxnRequest.newBuilder();
      txn.expectedMods()
          .forEach(
              (key, mod) -> {
                request
                    .addCompareBuilder()
                    .setKey(bytes(key))
                    .setTarget(Compare.CompareTarget.MOD)
                    .setModRevision(mod);
                request.addFailureBuilder().getRequestRangeBuilder().setKey(bytes(key));
              });
      txn.puts()
          .forEach(
              (key, value) -> request.addSuccessBuilder().setRequestPut(putRequest(key, value)));
      txn.deletes()
          .forEach(
              range -> request.addSuccessBuilder().setRequestDeleteRange(deleteRequest(range)));
      return outcome(client.txn(request.build()), RecordingClient::txnDone);
    }

    @Override
    public KvResult read(KvRequest.Read read) {
      RangeRequest request =
          RangeRequest.newBuilder()
              .setKey(bytes(read.range().key()))
              .setRangeEnd(bytes(read.range().end()))
              .setLimit(read.limit())
              .setRevision(read.revision())
              .setSerializable(read.local())
              .build();
      return outcome(client.range(request), RecordingClient::readDone);
    }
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

  private static <T> KvResult outcome(CallResult<T> attempt, Function<T, KvResult> done) {
    return attempt.on(
        new CallResult.Visitor<>() {
          @Override
          public KvResult answered(T response) {
            return done.apply(response);
          }

          @Override
          public KvResult refused(Status status) {
            String error = status.getCode() + " " + status.getDescription();
            return promisesNothingChanged(status)
                ? new KvResult.Rejected(error)
                : new KvResult.Unknown(error);
          }
        });
  }

  /** Only what the contract says never reached the log. */
  private static boolean promisesNothingChanged(Status status) {
    return switch (status.getCode()) {
      case INVALID_ARGUMENT, OUT_OF_RANGE, NOT_FOUND, FAILED_PRECONDITION, RESOURCE_EXHAUSTED ->
          true;
      case UNAVAILABLE -> "etcdserver: no leader".equals(status.getDescription());
      case UNKNOWN -> "etcdserver: too many requests".equals(status.getDescription());
      default -> false;
    };
  }

  private static KvResult done(ResponseHeader header, boolean changed, List<KeyValue> found) {
    return new KvResult.Success(header.getMemberId(), header.getRevision(), changed, found);
  }

  private static List<KeyValue> previous(PutResponse response) {
    return response.hasPrevKv() ? List.of(response.getPrevKv()) : List.of();
  }

  private static KvResult txnDone(TxnResponse response) {
    List<KeyValue> found = new ArrayList<>();
    for (ResponseOp op : response.getResponsesList()) {
      found.addAll(previous(op.getResponsePut()));
      found.addAll(op.getResponseDeleteRange().getPrevKvsList());
      found.addAll(op.getResponseRange().getKvsList());
    }
    found.sort(Comparator.comparing(pair -> pair.getKey().toStringUtf8()));
    return done(response.getHeader(), response.getSucceeded(), found);
  }

  private static KvResult readDone(RangeResponse response) {
    ResponseHeader header = response.getHeader();
    return new KvResult.Success(
        header.getMemberId(),
        header.getRevision(),
        false,
        response.getKvsList(),
        response.getCount());
  }
}
