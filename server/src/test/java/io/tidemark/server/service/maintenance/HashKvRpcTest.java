package io.tidemark.server.service.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.HashKVRequest;
import io.tidemark.api.etcdserverpb.HashRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code Maintenance.HashKV} on an empty store and across compactions. */
@Timeout(60)
final class HashKvRpcTest {
  /** The hash that etcd 3.7 returns for an empty store. */
  private static final int EMPTY_HASH = 1_084_519_789;

  @Test
  void compactionDoesNotChangeTheHashOfARevision(@TempDir Path data) throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data)) {
      var kv = KVGrpc.newBlockingStub(server.channel);
      var maintenance = MaintenanceGrpc.newBlockingStub(server.channel);
      int emptyKv = hashKv(maintenance, 0);
      int emptyStore = maintenance.hash(HashRequest.getDefaultInstance()).getHash();
      for (String key : List.of("k", "k", "j")) {
        kv.put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
      }
      kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());
      int[] before = {hashKv(maintenance, 3), hashKv(maintenance, 4), hashKv(maintenance, 5)};
      assertNotEquals(before[0], before[1]);
      assertNotEquals(before[1], before[2]);
      assertNotEquals(before[0], before[2]);

      // Revision 3 replaces a version, 4 creates a key, and 5 is a tombstone.
      for (int compacted = 3; compacted <= 5; compacted++) {
        kv.compact(CompactionRequest.newBuilder().setRevision(compacted).setPhysical(true).build());
        for (int revision = compacted; revision <= 5; revision++) {
          assertEquals(before[revision - 3], hashKv(maintenance, revision));
        }
      }
      assertEquals(before[2], hashKv(maintenance, 0));
      assertEquals(EMPTY_HASH, emptyKv);
      assertNotEquals(0, emptyStore);
    }
  }

  private static int hashKv(MaintenanceGrpc.MaintenanceBlockingStub maintenance, long revision) {
    return maintenance.hashKV(HashKVRequest.newBuilder().setRevision(revision).build()).getHash();
  }
}
