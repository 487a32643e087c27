package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;

/** Finds the key by which a policy applies to a request. */
final class RequestKeys {
  private RequestKeys() {}

  /**
   * Returns the key or the start of the range of a KV request, and that of the first compare or
   * operation of a transaction. Empty for any other request.
   */
  static ByteString firstKey(MessageLite request) {
    if (request instanceof RangeRequest range) {
      return range.getKey();
    } else if (request instanceof PutRequest put) {
      return put.getKey();
    } else if (request instanceof DeleteRangeRequest delete) {
      return delete.getKey();
    } else if (request instanceof TxnRequest txn && txn.getCompareCount() > 0) {
      return txn.getCompare(0).getKey();
    } else if (request instanceof TxnRequest txn && txn.getSuccessCount() > 0) {
      RequestOp first = txn.getSuccess(0);
      return switch (first.getRequestCase()) {
        case REQUEST_RANGE -> firstKey(first.getRequestRange());
        case REQUEST_PUT -> firstKey(first.getRequestPut());
        case REQUEST_DELETE_RANGE -> firstKey(first.getRequestDeleteRange());
        case REQUEST_TXN -> firstKey(first.getRequestTxn());
        case REQUEST_NOT_SET -> ByteString.EMPTY;
      };
    }
    return ByteString.EMPTY;
  }
}
