package io.tidemark.it.security.rpc;

import static io.tidemark.it.security.rpc.RpcCases.LEASE_ID;
import static io.tidemark.it.security.rpc.RpcCases.OK;
import static io.tidemark.it.security.rpc.RpcCases.bytes;
import static io.tidemark.it.security.rpc.RpcCases.statusText;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.v3electionpb.CampaignRequest;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3electionpb.LeaderKey;
import io.tidemark.api.v3electionpb.LeaderRequest;
import io.tidemark.api.v3electionpb.ProclaimRequest;
import io.tidemark.api.v3electionpb.ResignRequest;
import io.tidemark.api.v3lockpb.LockGrpc;
import io.tidemark.api.v3lockpb.LockRequest;
import io.tidemark.api.v3lockpb.UnlockRequest;
import io.tidemark.it.security.rpc.RpcCases.RequiredAccess;
import io.tidemark.it.security.rpc.RpcCases.RpcCase;
import java.util.List;

/** The test cases for the KV, Lease, Lock and Election services. */
final class KvRpcCases {
  private KvRpcCases() {}

  /**
   * Returns the cases. The user {@code permitted} may read and write {@code [k, m)}, and read all
   * keys from {@code y} on.
   */
  static List<RpcCase> all() {
    PutRequest put = PutRequest.newBuilder().setKey(bytes("k")).setPrevKv(true).build();
    RangeRequest get = RangeRequest.newBuilder().setKey(bytes("k")).build();
    DeleteRangeRequest delete =
        DeleteRangeRequest.newBuilder()
            .setKey(bytes("l"))
            .setRangeEnd(bytes("m"))
            .setPrevKv(true)
            .build();
    TxnRequest write =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(put))
            .addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete))
            .build();
    TxnRequest nested =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestTxn(write)).build();
    TxnRequest read =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(get)).build();
    RangeRequest open =
        RangeRequest.newBuilder().setKey(bytes("y")).setRangeEnd(bytes("\0")).build();
    return List.of(
        new RpcCase("Put", KVGrpc.getPutMethod(), put, RequiredAccess.KEYS, OK),
        new RpcCase("Range", KVGrpc.getRangeMethod(), get, RequiredAccess.KEYS, OK),
        new RpcCase(
            "Range serializable",
            KVGrpc.getRangeMethod(),
            get.toBuilder().setSerializable(true).build(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase("Range open-ended", KVGrpc.getRangeMethod(), open, RequiredAccess.KEYS, OK),
        new RpcCase("RangeStream", KVGrpc.getRangeStreamMethod(), get, RequiredAccess.KEYS, OK),
        new RpcCase("DeleteRange", KVGrpc.getDeleteRangeMethod(), delete, RequiredAccess.KEYS, OK),
        new RpcCase("Txn", KVGrpc.getTxnMethod(), write, RequiredAccess.KEYS, OK),
        new RpcCase("Txn nested", KVGrpc.getTxnMethod(), nested, RequiredAccess.KEYS, OK),
        new RpcCase("Txn read-only", KVGrpc.getTxnMethod(), read, RequiredAccess.KEYS, OK),
        new RpcCase(
            "Txn empty",
            KVGrpc.getTxnMethod(),
            TxnRequest.getDefaultInstance(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "Txn empty, through the Raft log",
            KVGrpc.getTxnMethod(),
            TxnRequest.newBuilder()
                .addFailure(RequestOp.newBuilder().setRequestTxn(TxnRequest.getDefaultInstance()))
                .build(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "LeaseGrant",
            LeaseGrpc.getLeaseGrantMethod(),
            LeaseGrantRequest.newBuilder().setTTL(600).build(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "LeaseRevoke of an unknown lease",
            LeaseGrpc.getLeaseRevokeMethod(),
            LeaseRevokeRequest.newBuilder().setID(99).build(),
            RequiredAccess.ANY_USER,
            statusText(EtcdError.LEASE_NOT_FOUND)),
        new RpcCase(
            "LeaseTimeToLive",
            LeaseGrpc.getLeaseTimeToLiveMethod(),
            LeaseTimeToLiveRequest.newBuilder().setID(LEASE_ID).build(),
            RequiredAccess.ANY_USER,
            OK),
        new RpcCase(
            "LeaseTimeToLive with keys",
            LeaseGrpc.getLeaseTimeToLiveMethod(),
            LeaseTimeToLiveRequest.newBuilder().setID(LEASE_ID).setKeys(true).build(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase(
            "LeaseLeases",
            LeaseGrpc.getLeaseLeasesMethod(),
            LeaseLeasesRequest.getDefaultInstance(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase(
            "Put with a lease",
            KVGrpc.getPutMethod(),
            put.toBuilder().setKey(bytes("kleased")).setLease(LEASE_ID).build(),
            RequiredAccess.KEYS,
            OK),
        new RpcCase(
            "Leader",
            ElectionGrpc.getLeaderMethod(),
            LeaderRequest.newBuilder().setName(bytes("k")).build(),
            RequiredAccess.LOCK_OR_ELECTION_KEYS,
            "UNKNOWN election: no leader"),
        new RpcCase(
            "Unlock",
            LockGrpc.getUnlockMethod(),
            UnlockRequest.newBuilder().setKey(bytes("k/1")).build(),
            RequiredAccess.LOCK_OR_ELECTION_KEYS,
            OK),
        new RpcCase(
            "Lock",
            LockGrpc.getLockMethod(),
            LockRequest.newBuilder().setName(bytes("klock")).setLease(LEASE_ID).build(),
            RequiredAccess.LOCK_OR_ELECTION_KEYS,
            OK),
        new RpcCase(
            "Campaign",
            ElectionGrpc.getCampaignMethod(),
            CampaignRequest.newBuilder().setName(bytes("kchair")).setLease(LEASE_ID).build(),
            RequiredAccess.LOCK_OR_ELECTION_KEYS,
            OK),
        new RpcCase(
            "Observe",
            ElectionGrpc.getObserveMethod(),
            LeaderRequest.newBuilder().setName(bytes("kchair")).build(),
            RequiredAccess.LOCK_OR_ELECTION_KEYS,
            OK),
        new RpcCase(
            "Resign",
            ElectionGrpc.getResignMethod(),
            ResignRequest.newBuilder().setLeader(LeaderKey.newBuilder().setKey(bytes("k"))).build(),
            RequiredAccess.LOCK_OR_ELECTION_KEYS,
            OK),
        new RpcCase(
            "Proclaim",
            ElectionGrpc.getProclaimMethod(),
            ProclaimRequest.newBuilder()
                .setLeader(LeaderKey.newBuilder().setKey(bytes("k")).setRev(7).setLease(LEASE_ID))
                .build(),
            RequiredAccess.LOCK_OR_ELECTION_KEYS,
            "UNKNOWN election: not leader"),
        new RpcCase(
            "Compact",
            KVGrpc.getCompactMethod(),
            CompactionRequest.newBuilder().setRevision(Long.MAX_VALUE).build(),
            RequiredAccess.ROOT,
            statusText(EtcdError.FUTURE_REV)));
  }
}
