package io.tidemark.server.service.maintenance;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.flow.MemoryPool;
import io.tidemark.server.testing.SingleMemberCluster;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("slow")
final class SnapshotRpcTest {
  private static SingleMemberCluster server;
  @TempDir Path directory;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    server = SingleMemberCluster.start(data);
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(server.channel);
    ByteString value = ByteString.copyFrom(new byte[1_000_000]);
    for (int i = 0; i < 12; i++) {
      kv.put(
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("key" + i))
              .setValue(value)
              .build());
    }
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void chunksCountDownRemainingBytesAndEndWithSha256() throws Exception {
    List<SnapshotResponse> chunks = new ArrayList<>();
    snapshot().forEachRemaining(chunks::add);
    SnapshotResponse last = chunks.remove(chunks.size() - 1);
    long total = chunks.get(0).getRemainingBytes() + chunks.get(0).getBlob().size();
    long remaining = total;
    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    for (SnapshotResponse chunk : chunks) {
      remaining -= chunk.getBlob().size();
      assertEquals(remaining, chunk.getRemainingBytes());
      assertTrue(chunk.getBlob().size() <= MemoryPool.MAX_PART_BYTES);
      assertEquals("3.7.0", chunk.getVersion());
      assertFalse(chunk.hasHeader());
      digest.update(chunk.getBlob().toByteArray());
    }
    assertEquals(0, remaining);
    assertEquals(0, total % 512);
    assertEquals(0, last.getRemainingBytes());
    assertArrayEquals(digest.digest(), last.getBlob().toByteArray());

    Path file = directory.resolve("snapshot");
    try (OutputStream out = Files.newOutputStream(file)) {
      for (SnapshotResponse chunk : chunks) {
        chunk.getBlob().writeTo(out);
      }
      last.getBlob().writeTo(out);
    }
    FileStatus status = SnapshotRestore.status(file);
    assertEquals(13, status.revision());
    assertEquals(total, status.totalSize());
    assertThrows(
        IllegalArgumentException.class,
        () ->
            SnapshotRestore.restore(
                new SnapshotRestore.RestoreOptions(
                    file,
                    List.of("--name=a", "--initial-cluster=b=http://x:1"),
                    true,
                    0,
                    false,
                    null)));
  }

  @Test
  void frozenClientsNeitherHoldUpABackupNorLoseTheirOwn() throws Exception {
    LocalStore store = server.member.raft().store();
    ByteString expected = content(snapshot());
    List<Iterator<SnapshotResponse>> frozen = new ArrayList<>();
    try (Context.CancellableContext cancelled = Context.current().withCancellation()) {
      for (int i = 0; i < 6; i++) {
        frozen.add(i < 3 ? cancelled.call(SnapshotRpcTest::snapshot) : snapshot());
        assertTrue(frozen.get(i).hasNext());
      }
      assertEquals(6, store.pinnedViews());
      assertEquals(expected, content(snapshot()));
    }
    KVGrpc.newBlockingStub(server.channel)
        .compact(CompactionRequest.newBuilder().setRevision(13).setPhysical(true).build());
    for (Iterator<SnapshotResponse> call : frozen.subList(3, 6)) {
      assertEquals(expected, content(call));
    }
    while (store.pinnedViews() > 0) {
      assertFalse(Thread.interrupted());
      Thread.yield();
    }
  }

  private static ByteString content(Iterator<SnapshotResponse> call) {
    List<ByteString> blobs = new ArrayList<>();
    call.forEachRemaining(response -> blobs.add(response.getBlob()));
    return ByteString.copyFrom(blobs);
  }

  private static Iterator<SnapshotResponse> snapshot() {
    return MaintenanceGrpc.newBlockingStub(server.channel)
        .snapshot(SnapshotRequest.getDefaultInstance());
  }
}
