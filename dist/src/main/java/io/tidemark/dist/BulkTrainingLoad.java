package io.tidemark.dist;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;

/**
 * The requests of the training run that pass many keys at once. A member gets them rarely, so
 * without a profile it would spend most of each in the interpreter.
 */
final class BulkTrainingLoad {
  private static final int PUTS_PER_TXN = 100;

  private final ManagedChannel member;
  private final KVGrpc.KVBlockingStub kv;

  BulkTrainingLoad(ManagedChannel member) {
    this.member = member;
    this.kv = KVGrpc.newBlockingStub(member).withWaitForReady();
  }

  /** Writes twice as many keys, lists and saves them, and deletes them by range and by lease. */
  void run(int keys) {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(member);
    long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
    fill("bulk/", keys, 0);
    fill("leased/", keys, lease);
    ByteString from = ByteString.copyFromUtf8("bulk/");
    ByteString end = ByteString.copyFromUtf8("bulk0");
    var listed =
        kv.range(RangeRequest.newBuilder().setKey(from).setRangeEnd(end).setKeysOnly(true).build());
    MaintenanceGrpc.newBlockingStub(member)
        .snapshot(SnapshotRequest.getDefaultInstance())
        .forEachRemaining(_ -> {});
    var deleted =
        kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(from).setRangeEnd(end).build());
    var revoked = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  private void fill(String prefix, int keys, long lease) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 1; i <= keys; i++) {
      txn.addSuccessBuilder()
          .setRequestPut(
              PutRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8(prefix + i))
                  .setValue(ByteString.copyFrom(new byte[i % 8 == 0 ? 2048 : 100]))
                  .setLease(lease));
      if (i % PUTS_PER_TXN == 0) {
        var unused = kv.txn(txn.build());
        txn.clear();
      }
    }
  }
}
