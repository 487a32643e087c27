package io.tidemark.server.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Verifies that a physical compaction that encounters a malformed row is a fatal error. */
@Timeout(60)
final class FailedCompactionTest {
  @TempDir Path data;

  @Test
  void memberStopsAndReportsTheCause() throws Exception {
    MemberConfig config = SingleMemberCluster.config(data, List.of());
    try (SingleMemberCluster server = SingleMemberCluster.start(config)) {
      for (String value : List.of("first", "second", "third")) {
        var unused =
            KVGrpc.newBlockingStub(server.channel)
                .put(
                    PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setValue(ByteString.copyFromUtf8(value))
                        .build());
      }
    }
    truncateFirstRevisionRow();

    try (SingleMemberCluster server = SingleMemberCluster.start(config)) {
      CompactionRequest request =
          CompactionRequest.newBuilder().setRevision(4).setPhysical(true).build();
      Status status =
          assertThrows(
                  StatusRuntimeException.class,
                  () -> KVGrpc.newBlockingStub(server.channel).compact(request))
              .getStatus();
      assertEquals(Status.Code.UNAVAILABLE, status.getCode(), status::toString);
      String failure =
          assertThrows(ExecutionException.class, server.member.terminated()::get).toString();
      assertTrue(failure.endsWith("member lone failed: flushing or compacting the store"), failure);
    }
  }

  /**
   * Corrupts the row through RocksDB's API, because a bad block checksum would fail RocksDB's own
   * compaction first.
   */
  private void truncateFirstRevisionRow() throws RocksDBException {
    String store = data.resolve("member/kv/store-1").toString();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (Options options = new Options();
        RocksDB db =
            RocksDB.open(
                store,
                RocksDB.listColumnFamilies(options, store).stream()
                    .map(ColumnFamilyDescriptor::new)
                    .toList(),
                handles);
        FlushOptions flush = new FlushOptions()) {
      for (ColumnFamilyHandle handle : handles) {
        if (new String(handle.getName(), StandardCharsets.US_ASCII).equals("events")) {
          try (RocksIterator rows = db.newIterator(handle)) {
            rows.seekToFirst();
            db.put(handle, rows.key(), new byte[1]);
          }
          db.flush(flush, handle);
        }
        handle.close();
      }
    }
  }
}
