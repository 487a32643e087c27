package io.tidemark.statemachine.testing;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.tidemarkpb.CompareTargetExtension;
import java.util.List;

/** Factory methods for KV requests in tests. */
public final class TestRequests {
  /** The range end of an open-ended range. */
  public static final String OPEN_END = "\0";

  private TestRequests() {}

  public static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  public static PutRequest put(String key, String value) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
  }

  public static DeleteRangeRequest delete(String key) {
    return delete(key, "");
  }

  public static DeleteRangeRequest delete(String key, String end) {
    return DeleteRangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)).build();
  }

  public static RangeRequest range(String key) {
    return range(key, "");
  }

  public static RangeRequest range(String key, String end) {
    return RangeRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end)).build();
  }

  public static RangeRequest rangeAt(String key, long revision) {
    return range(key).toBuilder().setRevision(revision).build();
  }

  public static CompactionRequest compact(long revision) {
    return CompactionRequest.newBuilder().setRevision(revision).build();
  }

  public static RequestOp op(PutRequest request) {
    return RequestOp.newBuilder().setRequestPut(request).build();
  }

  public static RequestOp op(DeleteRangeRequest request) {
    return RequestOp.newBuilder().setRequestDeleteRange(request).build();
  }

  public static RequestOp op(RangeRequest request) {
    return RequestOp.newBuilder().setRequestRange(request).build();
  }

  public static RequestOp op(TxnRequest request) {
    return RequestOp.newBuilder().setRequestTxn(request).build();
  }

  /** Returns a transaction without compares. */
  public static TxnRequest txn(RequestOp... operations) {
    return TxnRequest.newBuilder().addAllSuccess(List.of(operations)).build();
  }

  public static TxnRequest txn(List<Compare> compares, List<RequestOp> then, List<RequestOp> els) {
    return TxnRequest.newBuilder()
        .addAllCompare(compares)
        .addAllSuccess(then)
        .addAllFailure(els)
        .build();
  }

  public static Compare version(String key, Compare.CompareResult result, long version) {
    return Compare.newBuilder()
        .setKey(bytes(key))
        .setTarget(Compare.CompareTarget.VERSION)
        .setResult(result)
        .setVersion(version)
        .build();
  }

  public static Compare value(String key, Compare.CompareResult result, String value) {
    return Compare.newBuilder()
        .setKey(bytes(key))
        .setTarget(Compare.CompareTarget.VALUE)
        .setResult(result)
        .setValue(bytes(value))
        .build();
  }

  /** Returns a compare that succeeds only if the key exists. */
  public static Compare exists(String key) {
    return version(key, Compare.CompareResult.GREATER, 0);
  }

  /** Returns a compare that succeeds if the key was last put or deleted at the revision. */
  public static Compare lastChange(String key, long revision) {
    return Compare.newBuilder()
        .setKey(bytes(key))
        .setTargetValue(CompareTargetExtension.LAST_CHANGE_VALUE)
        .setModRevision(revision)
        .build();
  }

  /** Returns a compare that succeeds only if the key does not exist. */
  public static Compare absent(String key) {
    return version(key, Compare.CompareResult.EQUAL, 0);
  }
}
