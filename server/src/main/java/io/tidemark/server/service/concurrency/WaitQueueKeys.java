package io.tidemark.server.service.concurrency;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;

/** How the keys of a queue are called, and the requests about them. */
final class WaitQueueKeys {
  private WaitQueueKeys() {}

  /** Where the keys of a queue begin. */
  static ByteString prefix(ByteString name) {
    return name.concat(ByteString.copyFromUtf8("/"));
  }

  /** The key of a lease in a queue; a negative id has a minus sign, as Go prints it. */
  static ByteString key(ByteString name, long lease) {
    return prefix(name).concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
  }

  /** The key of the longest waiting. */
  static RangeRequest firstCreate(ByteString prefix) {
    return prefixRange(prefix)
        .setLimit(1)
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setSortOrder(RangeRequest.SortOrder.ASCEND)
        .build();
  }

  /** The youngest key that is older than a revision. */
  static RangeRequest lastCreateBefore(ByteString prefix, long revision) {
    return prefixRange(prefix)
        .setLimit(1)
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setSortOrder(RangeRequest.SortOrder.DESCEND)
        .setMaxCreateRevision(revision - 1)
        .build();
  }

  /** One key. */
  static RangeRequest get(ByteString key) {
    return RangeRequest.newBuilder().setKey(key).build();
  }

  static DeleteRangeRequest delete(ByteString key) {
    return DeleteRangeRequest.newBuilder().setKey(key).build();
  }

  /** The end of the range of keys with a prefix, which ends in a slash. */
  static ByteString prefixEnd(ByteString prefix) {
    int last = prefix.size() - 1;
    return prefix
        .substring(0, last)
        .concat(ByteString.copyFrom(new byte[] {(byte) (prefix.byteAt(last) + 1)}));
  }

  /**
   * Stands at the end of the queue, unless the key of the lease stands there already: then gets it,
   * and writes it again as it is. So whoever joined with this lease before can tell that the place
   * isn't his to give up any more, however late he wakes. In both cases gets the queue's oldest key
   * as well, without its value.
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

  /** Whether the key of a create revision was the oldest of the queue when it joined. */
  static boolean isFirst(TxnResponse enqueued, long revision) {
    return enqueued.getResponses(1).getResponseRange().getKvs(0).getCreateRevision() == revision;
  }

  /** Holds if the key was created at a revision; 0 for a key that isn't there. */
  static Compare createRevisionEquals(ByteString key, long revision) {
    return Compare.newBuilder()
        .setTarget(Compare.CompareTarget.CREATE)
        .setResult(Compare.CompareResult.EQUAL)
        .setKey(key)
        .setCreateRevision(revision)
        .build();
  }

  /** Deletes a key, unless it was written after that revision. */
  static TxnRequest deleteIfUnmodifiedTxn(ByteString key, long revision) {
    return TxnRequest.newBuilder()
        .addCompare(
            Compare.newBuilder()
                .setTarget(Compare.CompareTarget.MOD)
                .setResult(Compare.CompareResult.EQUAL)
                .setKey(key)
                .setModRevision(revision))
        .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete(key)))
        .build();
  }

  static RequestOp put(ByteString key, ByteString value, long lease) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease))
        .build();
  }

  private static RangeRequest.Builder prefixRange(ByteString prefix) {
    return RangeRequest.newBuilder().setKey(prefix).setRangeEnd(prefixEnd(prefix));
  }
}
