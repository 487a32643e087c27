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

/**
 * The intentional differences from etcd's responses. Each is listed in
 * docs/reference/compatibility.md.
 */
enum KnownDifference {
  /**
   * In a {@code keys_only} response, etcd 3.7 omits the lease of each key. Tidemark includes it, as
   * earlier etcd versions do.
   */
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
        // If the sizes are equal, no lease was stripped and the responses differ for another
        // reason.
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
  /**
   * The header of a keep-alive response carries the local revision of the serving member, which may
   * lag behind the leader's.
   */
  STALE_KEEP_ALIVE_HEADER {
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

  /** Returns the known difference that explains why the two responses differ, if any. */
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
