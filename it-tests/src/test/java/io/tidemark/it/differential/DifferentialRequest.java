package io.tidemark.it.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.stream.Stream;

/** A request message and the RPC to send it with. */
record DifferentialRequest(DifferentialRpc rpc, Message message) {
  /**
   * Returns whether the receiving member serves this request from local state, without consensus.
   */
  boolean isLocal() {
    return switch (rpc) {
      case RANGE -> ((RangeRequest) message).getSerializable();
      case TXN -> operations().allMatch(op -> op.getRequestRange().getSerializable());
      case LEASE_LEASES -> true;
      case PUT,
          DELETE_RANGE,
          COMPACT,
          LEASE_GRANT,
          LEASE_REVOKE,
          LEASE_KEEP_ALIVE,
          LEASE_TIME_TO_LIVE ->
          false;
    };
  }

  /**
   * Returns the top-level operations of both branches of a transaction, or an empty stream for any
   * other request.
   */
  Stream<RequestOp> operations() {
    return message instanceof TxnRequest txn
        ? Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
        : Stream.empty();
  }

  @Override
  public String toString() {
    return rpc + " {" + TextFormat.printer().emittingSingleLine(true).printToString(message) + "}";
  }
}
