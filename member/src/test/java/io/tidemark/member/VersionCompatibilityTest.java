package io.tidemark.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.member.propose.ProposalResult;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.EntryCodec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;

/**
 * Tests mixed versions. Data of a newer version stops the member, before it changes anything, with
 * a message that names both versions.
 */
@Timeout(120)
@Tag("slow")
final class VersionCompatibilityTest {
  private static final byte[] FORMAT = "format".getBytes(StandardCharsets.US_ASCII);

  @TempDir Path directory;

  @Test
  void rejectsNewerStoreFormatWithoutChanges() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      long revision = cluster.putSync(0, "k", "1");
      cluster.stop(0);
      Path store = liveStore(cluster.directoryOf(0));
      put(store, FORMAT, new byte[] {12});
      for (int attempt = 0; attempt < 2; attempt++) {
        RuntimeException rejected = assertThrows(RuntimeException.class, () -> cluster.start(0));
        assertTrue(
            rejected.toString().contains("has format 0c, and this build reads only format 0b"),
            rejected::toString);
      }
      put(store, FORMAT, new byte[] {11});
      cluster.start(0);
      TestCluster.await(
          "the earlier write to be recovered",
          () -> cluster.member(0).store().revision() == revision);
      assertEquals(revision + 1, cluster.putSync(0, "k", "2"));
    }
  }

  /** The snapshot came from a newer leader, and the member stopped before installing it. */
  @Test
  void doesNotInstallSnapshotOfNewerFormat() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      cluster.putSync(0, "k", "1");
      cluster.stop(0);
      Path member = cluster.directoryOf(0).resolve("member");
      Path live = liveStore(cluster.directoryOf(0));
      Path snapshots = only(member.resolve("raft"), "74696465").resolve("sm");
      Path received = snapshots.resolve("checkpoint-9_9999");
      copy(live, received);
      put(received, "state".getBytes(StandardCharsets.US_ASCII), state(9, 9999));
      put(received, FORMAT, new byte[] {12});
      RuntimeException rejected = assertThrows(RuntimeException.class, () -> cluster.start(0));
      assertTrue(
          rejected.toString().contains("has format 0c, and this build reads only format 0b"),
          rejected::toString);
      assertEquals(live, liveStore(cluster.directoryOf(0)));
      put(received, FORMAT, new byte[] {11}); // simulates upgrading the binary
      cluster.start(0);
      assertEquals("1", cluster.read(0, "k"));
      assertTrue(!live.equals(liveStore(cluster.directoryOf(0))));
    }
  }

  @Test
  void entryOfNewerVersionStopsMember() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      long revision = cluster.putSync(0, "k", "1");
      ByteString kind99 = ByteString.fromHex("12039a0600");
      ByteString entry = EntryCodec.encode(new BatchId(77, 1, 1), List.of(kind99));
      // Append directly, as a newer leader would: a forwarded entry in this format is rejected.
      var unused = cluster.member(0).log().proposeAsLeader(entry);
      TestCluster.await("the fatal error", () -> !cluster.fatalErrors.isEmpty());
      String fatalError = cluster.fatalErrors.remove();
      assertTrue(
          fatalError.contains("applying entry ")
              && fatalError.contains("has the fields [99], which this build does not know"),
          fatalError);
      assertEquals(revision, cluster.member(0).store().revision());
      ProposalResult rejected = cluster.put(0, "k", ByteString.EMPTY).get(20, TimeUnit.SECONDS);
      assertTrue(!(rejected instanceof ProposalResult.Applied), rejected::toString);
      cluster.stop(0);
      cluster.start(0); // the entry is still in the log
      TestCluster.await("the same fatal error", () -> !cluster.fatalErrors.isEmpty());
      assertEquals(fatalError, cluster.fatalErrors.remove());
    }
  }

  private static Path liveStore(Path data) throws Exception {
    Path kv = data.resolve("member/kv");
    return kv.resolve(Files.readString(kv.resolve("CURRENT")).strip());
  }

  private static Path only(Path parent, String prefix) throws Exception {
    try (Stream<Path> children = Files.list(parent)) {
      return children
          .filter(child -> child.getFileName().toString().startsWith(prefix))
          .findFirst()
          .orElseThrow();
    }
  }

  private static void copy(Path from, Path to) throws Exception {
    Files.createDirectories(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, to.resolve(file.getFileName()));
      }
    }
  }

  /** Encodes the store's state record: term, index, revision 2, no compaction, and a size of 0. */
  private static byte[] state(long term, long index) {
    return ByteBuffer.allocate(40)
        .putLong(term)
        .putLong(index)
        .putLong(2)
        .putLong(-1)
        .putLong(0)
        .array();
  }

  private static void put(Path store, byte[] key, byte[] value) throws Exception {
    RocksDB.loadLibrary();
    List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
    try (Options options = new Options()) {
      for (byte[] name : RocksDB.listColumnFamilies(options, store.toString())) {
        descriptors.add(new ColumnFamilyDescriptor(name));
      }
    }
    List<ColumnFamilyHandle> columnFamilies = new ArrayList<>();
    try (DBOptions options = new DBOptions().setAtomicFlush(true);
        RocksDB db = RocksDB.open(options, store.toString(), descriptors, columnFamilies);
        FlushOptions flush = new FlushOptions().setWaitForFlush(true)) {
      db.put(columnFamilies.get(0), key, value);
      db.flush(flush, columnFamilies.get(0));
      columnFamilies.forEach(ColumnFamilyHandle::close);
    }
  }
}
