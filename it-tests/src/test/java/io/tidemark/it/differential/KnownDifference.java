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
    boolean matches(DifferentialRequest request, RawResponse etcd, RawResponse tidemark) {
      if (!tidemark.isOk()
          || (request.rpc() != DifferentialRpc.RANGE && request.rpc() != DifferentialRpc.TXN)) {
        return false;
      }
      try {
        ByteString raw = tidemark.messages().get(0);
        Message stripped =
            request.message() instanceof TxnRequest txn
                ? withoutLeases(txn, TxnResponse.parseFrom(raw))
                : withoutLeases((RangeRequest) request.message(), RangeResponse.parseFrom(raw));
        // Equal lengths mean that nothing was stripped, and the difference is another one.
        return stripped.getSerializedSize() < raw.size()
            && new ClusterPair.ResponsePair(
                    etcd, tidemark.withMessages(List.of(stripped.toByteString())))
                .isEquivalent(request);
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
    boolean matches(DifferentialRequest request, RawResponse etcd, RawResponse tidemark) {
      return request.rpc() == DifferentialRpc.LEASE_KEEP_ALIVE
          && etcd.isOk()
          && tidemark.isOk()
          && hasOlderRevision(parseKeepAlive(tidemark), parseKeepAlive(etcd));
    }

    private boolean hasOlderRevision(LeaseKeepAliveResponse one, LeaseKeepAliveResponse other) {
      return one.getHeader().getRevision() < other.getHeader().getRevision()
          && one.toBuilder().clearHeader().build().equals(other.toBuilder().clearHeader().build());
    }

    private LeaseKeepAliveResponse parseKeepAlive(RawResponse response) {
      try {
        return LeaseKeepAliveResponse.parseFrom(response.messages().get(0));
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }
  };

  abstract boolean matches(DifferentialRequest request, RawResponse etcd, RawResponse tidemark);

  /** The allowance that a difference falls under. */
  static Optional<KnownDifference> find(
      DifferentialRequest request, RawResponse etcd, RawResponse tidemark) {
    for (KnownDifference knownDifference : values()) {
      if (knownDifference.matches(request, etcd, tidemark)) {
        return Optional.of(knownDifference);
      }
    }
    return Optional.empty();
  }
}
