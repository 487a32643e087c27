package io.tidemark.member.datadir;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.RaftMember;
import io.tidemark.member.bootstrap.ClusterBootstrap;
import io.tidemark.member.bootstrap.OfflineBackup;
import io.tidemark.member.bootstrap.RestoredDataDir;
import io.tidemark.member.bootstrap.StartupMode;
import io.tidemark.member.config.BackgroundTasksConfig;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.config.WalConfig;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.raftcore.config.PeerAddressMapper;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.watch.model.WatchLimits;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Deletes, empties and halves each file of a killed member in turn. The member must then either
 * have every acknowledged write, or fail to start and report the remedy.
 */
@Tag("slow")
final class DamagedFileTest {
  private static final ByteString VALUE = ByteString.copyFromUtf8("v".repeat(1000));
  private static final int WRITES_PER_RUN = 10;

  /**
   * Exceeds the bytes written in one run. A start retains a sixth of this, and therefore purges the
   * first segment.
   */
  private static final long SNAPSHOT_BYTES = 24_000;

  private enum Layout {
    /** All writes are in the open segment only. */
    ONE_SEGMENT,
    /** All writes are in the log only. */
    SEVERAL_SEGMENTS,
    /** The older writes are in the store and a snapshot, and their segments are purged. */
    SNAPSHOT,
    /** Like {@link #SNAPSHOT}, with {@code --wal-dir}. */
    WAL_DIR,
    /** Restored from a backup and never started: the store is the only copy. */
    RESTORED
  }

  private enum Damage {
    DELETE,
    EMPTY,
    HALVE
  }

  @TempDir Path directory;
  private final PeerInfo self =
      new PeerInfo(0xDA7A1, "damaged", List.of(URI.create("http://127.0.0.1:" + FreePorts.take())));
  private final Queue<Throwable> fatalErrors = new ConcurrentLinkedQueue<>();

  @TestFactory
  Stream<DynamicTest> filesOfTheLog() throws Exception {
    return Stream.concat(
        rows(
            Layout.ONE_SEGMENT,
            file -> file.endsWith("log_inprogress_0") || file.endsWith("raft-meta.conf")),
        rows(
            Layout.SNAPSHOT,
            file -> file.endsWith(Path.of("current").resolve(file.getFileName()))));
  }

  @Tag("long")
  @TestFactory
  Stream<DynamicTest> everyFile() throws Exception {
    Stream<DynamicTest> rows = Stream.empty();
    for (Layout layout : Layout.values()) {
      rows = Stream.concat(rows, rows(layout, file -> true));
    }
    return rows;
  }

  private Stream<DynamicTest> rows(Layout layout, Predicate<Path> filter) throws Exception {
    Path home = directory.resolve(layout.name());
    Path original = directory.resolve(layout + ".original");
    int writes = populate(layout, home);
    Files.move(home, original);
    List<DynamicTest> rows = new ArrayList<>();
    for (Path file : walk(original)) {
      if (!Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS) && filter.test(file)) {
        Path name = original.relativize(file);
        boolean hasContent = Files.isRegularFile(file) && Files.size(file) > 0;
        for (Damage damage : hasContent ? List.of(Damage.values()) : List.of(Damage.DELETE)) {
          rows.add(
              DynamicTest.dynamicTest(
                  layout + " " + damage + " " + name,
                  () -> {
                    SnapshotFiles.delete(home);
                    for (Path source : walk(original)) {
                      Path target = home.resolve(original.relativize(source));
                      Files.copy(source, target, LinkOption.NOFOLLOW_LINKS);
                    }
                    damage(home.resolve(name), damage);
                    assertCompleteOrRejected(config(layout, home), name, writes);
                  }));
        }
      }
    }
    return rows.stream();
  }

  private void assertCompleteOrRejected(RaftMemberConfig config, Path damaged, int writes)
      throws Exception {
    fatalErrors.clear();
    RaftMember member;
    try {
      member = start(config);
    } catch (IOException | UncheckedIOException rejection) {
      String message = String.valueOf(rejection.getMessage());
      assertTrue(
          message.contains("restore the exact same files")
              || message.contains("check the flag and the mount")
              || message.contains(damaged + ": No such file or directory; keep the data directory"),
          damaged + ": " + message);
      return;
    }
    try {
      assertTrue(member.awaitReady(Duration.ofSeconds(30)), () -> damaged + ": " + fatalErrors);
      assertEquals(writes + 1, member.store().revision(), damaged::toString);
      try (ReadView view = member.store().view()) {
        for (int i = 0; i < writes; i++) {
          assertEquals(VALUE, requireNonNull(view.get(key(i), 0)).getValue());
        }
      }
      // Damage to this file must fail the start: Ratis would silently use term 0.
      assertFalse(damaged.endsWith("raft-meta"), damaged::toString);
      assertEquals(List.of(), List.copyOf(fatalErrors));
    } finally {
      member.abort();
    }
  }

  /** Returns the number of acknowledged writes. */
  private int populate(Layout layout, Path home) throws Exception {
    RaftMemberConfig config = config(layout, home);
    if (layout == Layout.RESTORED) {
      Path source = directory.resolve("source");
      int writes = populate(Layout.ONE_SEGMENT, source);
      OfflineBackup.write(
          source.resolve("data"),
          directory,
          view ->
              RestoredDataDir.create(
                  config,
                  FeatureLevel.BASELINE,
                  (store, cluster, contents) -> load(view, store, cluster)));
      return writes;
    }
    int writes = 0;
    if (layout == Layout.SNAPSHOT || layout == Layout.WAL_DIR) {
      try (RaftMember member = start(config)) { // a clean stop flushes the store
        writes = write(member, writes);
      }
    }
    RaftMember member = start(config);
    try {
      return write(member, writes);
    } finally {
      member.abort();
    }
  }

  /** Creates a store as a restore does. The module {@code backup} depends on this one. */
  private static Path load(ReadView view, Path store, InitialCluster cluster) {
    try (BulkLoader loader = BulkLoader.create(store, MvccLimits.defaults(), -1);
        BackupCursor records = view.backupCursor(() -> {})) {
      for (StoredRecord next = records.next(); next != null; next = records.next()) {
        loader.add(next);
      }
      RestoredDataDir.finishStore(loader, cluster, view.revision());
    }
    return store;
  }

  private static int write(RaftMember member, int first) throws Exception {
    assertTrue(member.awaitReady(Duration.ofSeconds(30)));
    for (int i = first; i < first + WRITES_PER_RUN; i++) {
      PutRequest put = PutRequest.newBuilder().setKey(key(i)).setValue(VALUE).build();
      assertEquals(
          i + 2,
          TestCluster.revision(
              member.proposals().propose(Command.put(put)).get(30, TimeUnit.SECONDS)));
    }
    return first + WRITES_PER_RUN;
  }

  private static ByteString key(int i) {
    return ByteString.copyFromUtf8("k" + i);
  }

  private static void damage(Path file, Damage damage) throws IOException {
    if (damage == Damage.DELETE) {
      Files.delete(file);
      return;
    }
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.setLength(damage == Damage.EMPTY ? 0 : open.length() / 2);
    }
  }

  private static List<Path> walk(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.sorted().toList();
    }
  }

  private RaftMember start(RaftMemberConfig config) throws IOException {
    return RaftMember.start(
        ClusterBootstrap.resolveConfig(
            config, StartupMode.STATIC, false, RevisionBump.NONE, PeerAddressMapper.ofProcess()),
        TestCluster.ENVIRONMENT,
        (name, operation, cause) -> fatalErrors.add(cause),
        () -> {},
        new MetricRegistry());
  }

  private RaftMemberConfig config(Layout layout, Path home) {
    RaftLimits defaults = RaftLimits.defaults();
    long segmentBytes = layout == Layout.ONE_SEGMENT ? 16_384 : 4096;
    return new RaftMemberConfig(
        0xDA7A,
        self.id(),
        DirectoryIdentity.create(new SplittableRandom(1)),
        self.name(),
        List.of(self),
        List.of("http://127.0.0.1:1"),
        home.resolve("data"),
        new WalConfig(layout == Layout.WAL_DIR ? home.resolve("wal") : null, true),
        self.peerUrls(),
        null,
        Duration.ofMillis(50),
        Duration.ofMillis(500),
        Duration.ofMillis(100),
        MemoryBudget.DEFAULT,
        new RaftLimits(
            segmentBytes,
            segmentBytes,
            1,
            SNAPSHOT_BYTES,
            SNAPSHOT_BYTES,
            0,
            0,
            defaults.batchBytes(),
            defaults.inFlightBytes()),
        MvccLimits.defaults(),
        WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()),
        BackgroundTasksConfig.NONE);
  }
}
