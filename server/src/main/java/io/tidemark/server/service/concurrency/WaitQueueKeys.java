package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.v3electionpb.LeaderKey;
import io.tidemark.mvcc.model.KeyRange;

/**
 * Builds the keys and requests of a lock or election wait queue. A waiter's key is {@code
 * name/<lease ID in hex>}, and waiters are ordered by create revision. Compare etcd's {@code
 * waitDeletes}.
 */
final class WaitQueueKeys {
  private WaitQueueKeys() {}

  /** Returns {@code name/}, the prefix of all waiters' keys for a lock or an election. */
  static ByteString prefix(ByteString name) {
    return name.concat(ByteString.copyFromUtf8("/"));
  }

  /**
   * Returns a waiter's key, {@code name/<lease ID in hex>}. A negative lease ID has a minus sign,
   * as in Go.
   */
  static ByteString key(ByteString name, long lease) {
    return prefix(name).concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
  }

  /** Returns a request for the oldest key under the prefix. */
  static RangeRequest firstCreate(ByteString prefix) {
    return prefixRange(prefix)
        .setLimit(1)
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setSortOrder(RangeRequest.SortOrder.ASCEND)
        .build();
  }

  /** Returns a request for the newest key that was created before {@code revision}. */
  static RangeRequest lastCreateBefore(ByteString prefix, long revision) {
    return prefixRange(prefix)
        .setLimit(1)
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setSortOrder(RangeRequest.SortOrder.DESCEND)
        .setMaxCreateRevision(revision - 1)
        .build();
  }

  static RangeRequest get(ByteString key) {
    return RangeRequest.newBuilder().setKey(key).build();
  }

  static RequestOp deleteOp(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key))
        .build();
  }

  /**
   * Returns the transaction that appends the lease's key to the queue. If the key already exists,
   * the transaction reads it and rewrites it unchanged. The new mod revision prevents a delayed
   * cleanup by an earlier call with the same lease from deleting the key. Both branches also read
   * the queue's oldest key, without its value.
   */
  static TxnRequest enqueueTxn(ByteString name, ByteString value, long lease) {
    ByteString key = key(name, lease);
    RequestOp first =
        RequestOp.newBuilder()
            .setRequestRange(firstCreate(prefix(name)).toBuilder().setKeysOnly(true))
            .build();
    return TxnRequest.newBuilder()
        .addCompare(createRevisionEquals(key, 0))
        .addSuccess(put(key, value, lease))
        .addSuccess(first)
        .addFailure(RequestOp.newBuilder().setRequestRange(get(key)))
        .addFailure(first)
        .addFailure(
            RequestOp.newBuilder()
                .setRequestPut(
                    PutRequest.newBuilder().setKey(key).setIgnoreValue(true).setIgnoreLease(true)))
        .build();
  }

  /** Returns the create revision of the key that an {@link #enqueueTxn} has written. */
  static long createRevision(TxnResponse enqueued) {
    return enqueued.getSucceeded()
        ? enqueued.getHeader().getRevision()
        : enqueued.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
  }

  /**
   * Returns whether the key created at {@code revision} was the oldest in the queue when it was
   * enqueued.
   */
  static boolean isFirst(TxnResponse enqueued, long revision) {
    return enqueued.getResponses(1).getResponseRange().getKvs(0).getCreateRevision() == revision;
  }

  /** Returns a transaction that runs an operation only if a candidate's key is still its own. */
  static TxnRequest ifOwned(LeaderKey leader, RequestOp operation) {
    return TxnRequest.newBuilder()
        .addCompare(createRevisionEquals(leader.getKey(), leader.getRev()))
        .addSuccess(operation)
        .build();
  }

  /** Returns a comparison of the key's create revision, which is 0 for a missing key. */
  private static Compare createRevisionEquals(ByteString key, long revision) {
    return Compare.newBuilder()
        .setTarget(Compare.CompareTarget.CREATE)
        .setResult(Compare.CompareResult.EQUAL)
        .setKey(key)
        .setCreateRevision(revision)
        .build();
  }

  /**
   * Returns a transaction that deletes the key only if its mod revision is still {@code revision}.
   */
  static TxnRequest deleteIfUnmodifiedTxn(ByteString key, long revision) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.EQUAL)
                .setKey(key)
                .setModRevision(revision))
        .addSuccess(deleteOp(key))
        .build();
  }

  static RequestOp put(ByteString key, ByteString value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
        .build();
  }

  private static RangeRequest.Builder prefixRange(ByteString prefix) {
    return RangeRequest.newBuilder().setKey(prefix).setRangeEnd(KeyRange.prefix(prefix).rangeEnd());
  }
}
