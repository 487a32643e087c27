package io.tidemark.it.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;

/** The differences that are meant, each a row of docs/compatibility.md. */
enum KnownDifference {
  /** "Lease of a key in a keys_only response": etcd 3.7 leaves it out, all earlier ones set it. */
  LEASE_IN_KEYS_ONLY {
    @Override
    boolean covers(DifferentialRequest ask, RawResponse etcd, RawResponse ours) {
      if (!ours.isOk()
          || (ask.call() != DifferentialRpc.RANGE && ask.call() != DifferentialRpc.TXN)) {
        return false;
      }
      try {
        ByteString raw = ours.messages().get(0);
        Message stripped =
            ask.request() instanceof TxnRequest txn
                ? withoutLeases(txn, TxnResponse.parseFrom(raw))
                : withoutLeases((RangeRequest) ask.request(), RangeResponse.parseFrom(raw));
        // Equal lengths mean that nothing was stripped, and the difference is another one.
        return stripped.getSerializedSize() < raw.size()
            && new ClusterPair.ResponsePair(etcd, ours.with(List.of(stripped.toByteString())))
                .agree(ask);
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }

    private RangeResponse withoutLeases(RangeRequest request, RangeResponse response) {
      RangeResponse.Builder stripped = response.toBuilder();
      if (request.getKeysOnly() && request.getSortTarget() != RangeRequest.SortTarget.VALUE) {
        stripped.getKvsBuilderList().forEach(KeyValue.Builder::clearLease);
      }
      return stripped.build();
    }

    private TxnResponse withoutLeases(TxnRequest request, TxnResponse response) {
      List<RequestOp> branch =
          response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
      TxnResponse.Builder stripped = response.toBuilder();
      for (int i = 0; i < response.getResponsesCount(); i++) {
        ResponseOp.Builder op = stripped.getResponsesBuilder(i);
        if (op.hasResponseRange()) {
          op.setResponseRange(
              withoutLeases(branch.get(i).getRequestRange(), op.getResponseRange()));
        } else if (op.hasResponseTxn()) {
          op.setResponseTxn(withoutLeases(branch.get(i).getRequestTxn(), op.getResponseTxn()));
        }
      }
      return stripped.build();
    }
  },
  /** "Header of a keep-alive": the answering member's own revision, which may be behind. */
  HEADER_OF_A_KEEP_ALIVE {
    @Override
    boolean covers(DifferentialRequest ask, RawResponse etcd, RawResponse ours) {
      return ask.call() == DifferentialRpc.LEASE_KEEP_ALIVE
          && etcd.isOk()
          && ours.isOk()
          && isBehind(keptAlive(ours), keptAlive(etcd));
    }

    private boolean isBehind(LeaseKeepAliveResponse one, LeaseKeepAliveResponse other) {
      return one.getHeader().getRevision() < other.getHeader().getRevision()
          && one.toBuilder().clearHeader().build().equals(other.toBuilder().clearHeader().build());
    }

    private LeaseKeepAliveResponse keptAlive(RawResponse reply) {
      try {
        return LeaseKeepAliveResponse.parseFrom(reply.messages().get(0));
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }
  };

  abstract boolean covers(DifferentialRequest ask, RawResponse etcd, RawResponse ours);

  /** The allowance that a difference falls under. */
  static Optional<KnownDifference> of(DifferentialRequest ask, RawResponse etcd, RawResponse ours) {
    for (KnownDifference allowance : values()) {
      if (allowance.covers(ask, etcd, ours)) {
        return Optional.of(allowance);
      }
    }
    return Optional.empty();
  }
}
