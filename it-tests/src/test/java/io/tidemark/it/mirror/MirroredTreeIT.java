package io.tidemark.it.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Uploads a file tree and mirrors it through watches on every member, while the leader is killed
 * and a follower is partitioned until it needs a snapshot. Every mirror must end up equal to the
 * tree.
 */
@ResourceIntensive
class MirroredTreeIT {
  private static final String PREFIX = "tree/";
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);
  private static final int LARGE_FILES = 4;
  private static final int MAX_LARGE_FILE_BYTES = 256 << 10;

  /** The number of Raft entries between snapshots. */
  private static final int SNAPSHOT_COUNT = 200;

  /**
   * The partitioned member's log may extend a little beyond the index that the writer's member
   * reports.
   */
  private static final int MARGIN_ENTRIES = 100;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @TempDir Path directory;

  private final Random random = new Random(7);
  private int changes;

  @Tag("long")
  @Test
  void copiesOnEveryMemberEqualTheTree() {
    runScenario(FileTree.ofProjectSources(directory));
  }

  /** Adds {@code /etc} and, if available, the JDK's sources to the tree. */
  @Tag("long")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  @Test
  void copiesOnEveryMemberEqualALargeTree() {
    FileTree tree = FileTree.ofProjectSources(directory);
    tree.addDirectory("etc", Path.of("/etc"));
    ClusterSpec.installedJdk(25)
        .or(() -> ClusterSpec.installedJdk(17))
        .map(jdk -> jdk.resolve("lib/src.zip"))
        .filter(Files::isReadable)
        .ifPresent(archive -> tree.addArchive("jdk", archive, "java.base/"));
    runScenario(tree);
  }

  private void runScenario(FileTree tree) {
    assumeTrue(
        Product.underTest() == Product.TIDEMARK, "partitioning peers is not supported for etcd");
    for (int i = 0; i < LARGE_FILES; i++) {
      tree.write("large/" + i, randomBytes(MAX_LARGE_FILE_BYTES - i * 1000));
    }
    ProcessCluster cluster =
        clustersExtension.start(
            ClusterSpec.of(3).flags("--snapshot-count=" + SNAPSHOT_COUNT).withPeerProxies());
    List<GrpcStubMirror> stubs = new ArrayList<>();
    List<WatchMirror> mirrors = new ArrayList<>();
    for (int member = 0; member < cluster.size(); member++) {
      stubs.add(clustersExtension.register(GrpcStubMirror.of(cluster.client(member), PREFIX)));
      mirrors.add(clustersExtension.register(JetcdMirror.of(cluster.endpoint(member), PREFIX)));
    }
    mirrors.addAll(stubs);
    int leader = cluster.awaitLeader();
    int writer = cluster.otherThan(leader);
    FileTreeUploader uploader = new FileTreeUploader(cluster.client(writer), PREFIX);
    uploader.upload(tree.files());
    assertTrue(
        uploader.acknowledged().size() > 300, () -> "only " + uploader.acknowledged().size());

    changeWhileLeaderDies(cluster, leader, tree, uploader);
    int lagging = pauseThenIsolateUntilSnapshotIsNeeded(cluster, writer, tree, uploader);
    cluster.awaitServing(lagging);

    ReplicaStates.State state = ReplicaStates.assertConsistent(cluster);
    assertNothingLost(new EventLog(state.events()), uploader.acknowledged());
    assertEquals(tree.files(), storedFiles(state));
    List<Event> expected = state.events().stream().filter(MirroredTreeIT::isInTree).toList();
    long last = expected.get(expected.size() - 1).getKv().getModRevision();
    for (WatchMirror watchMirror : mirrors) {
      MirroredFiles files = watchMirror.files();
      files.awaitRevision(last, CATCH_UP_TIMEOUT);
      assertEquals(List.of(), files.violations());
      assertTrue(
          expected.equals(files.events()), "each event must be delivered exactly once, in order");
      assertEquals(tree.files(), files.files());
    }
    assertTrue(cluster.metrics(lagging).get("tidemark_snapshot_installs_total") >= 1);
    assertEquals(
        2,
        stubs.get(leader).streamCount(),
        "the watch must resume exactly once, after the member was killed");
    assertEquals(1, stubs.get(writer).streamCount());
  }

  private void changeWhileLeaderDies(
      ProcessCluster cluster, int leader, FileTree tree, FileTreeUploader uploader) {
    modifyRandomFiles(tree, 150);
    renameRandomFiles(tree, 30);
    deleteRandomFiles(tree, 30);
    Map<String, ByteString> expected = tree.files();
    int before = uploader.attempts();
    CompletableFuture<Void> upload = inBackground(() -> uploader.upload(expected));
    Await.until(
        "the upload to be in progress", CATCH_UP_TIMEOUT, () -> uploader.attempts() >= before + 50);
    cluster.kill(leader);
    upload.join();
    cluster.restart(leader);
  }

  /**
   * Pauses a follower, then partitions it until it needs a snapshot, and returns its index.
   * Connections are reset before the partition heals, because the data buffered in the proxies
   * could otherwise let the follower catch up without a snapshot.
   */
  private int pauseThenIsolateUntilSnapshotIsNeeded(
      ProcessCluster cluster, int writer, FileTree tree, FileTreeUploader uploader) {
    int leader = cluster.awaitLeader();
    int lagging = 3 - writer - (leader == writer ? cluster.otherThan(writer) : leader);
    cluster.member(lagging).pause();
    cluster.awaitLeader(cluster.allBut(lagging));
    modifyRandomFiles(tree, 100);
    uploader.upload(tree.files());
    cluster.member(lagging).resume();
    cluster.awaitServing(lagging);
    cluster.links().isolate(lagging);
    cluster.awaitLeader(cluster.allBut(lagging));
    int store = DataDirInspector.of(cluster, lagging).currentStoreNumber();
    long isolatedAtIndex = cluster.client(writer).status().orThrow().getRaftIndex();
    for (int member : cluster.allBut(lagging)) {
      while (DataDirInspector.of(cluster, member).firstLogIndex()
          <= isolatedAtIndex + MARGIN_ENTRIES) {
        modifyRandomFiles(tree, 80);
        renameRandomFiles(tree, 15);
        deleteRandomFiles(tree, 2);
        uploader.upload(tree.files());
      }
    }
    cluster.links().resetConnections();
    cluster.links().heal();
    modifyRandomFiles(tree, 100);
    uploader.upload(tree.files());
    Await.until(
        "the partitioned member to install a snapshot",
        CATCH_UP_TIMEOUT,
        () -> DataDirInspector.of(cluster, lagging).currentStoreNumber() > store);
    return lagging;
  }

  private void modifyRandomFiles(FileTree tree, int count) {
    for (String name : randomFileNames(tree, count)) {
      changes++;
      tree.append(name, "change " + changes + "\n");
    }
  }

  private void renameRandomFiles(FileTree tree, int count) {
    for (String name : randomFileNames(tree, count)) {
      changes++;
      tree.rename(name, "moved/" + changes + "/" + Path.of(name).getFileName());
    }
  }

  private void deleteRandomFiles(FileTree tree, int count) {
    randomFileNames(tree, count).forEach(tree::delete);
  }

  /** Returns distinct random file names. Excludes the large files to keep the history small. */
  private List<String> randomFileNames(FileTree tree, int count) {
    List<String> names = tree.names().stream().filter(name -> !name.startsWith("large/")).toList();
    return random.ints(0, names.size()).distinct().limit(count).mapToObj(names::get).toList();
  }

  private ByteString randomBytes(int bytes) {
    byte[] content = new byte[bytes];
    random.nextBytes(content);
    return ByteString.copyFrom(content);
  }

  private static CompletableFuture<Void> inBackground(Runnable work) {
    return CompletableFuture.runAsync(
        work,
        task -> {
          Thread thread = new Thread(task, "it-tree-sync");
          thread.setDaemon(true);
          thread.start();
        });
  }

  private static boolean isInTree(Event event) {
    return event.getKv().getKey().toStringUtf8().startsWith(PREFIX);
  }

  private static Map<String, ByteString> storedFiles(ReplicaStates.State state) {
    Map<String, ByteString> files = new HashMap<>();
    for (KeyValue keyValue : state.kvs()) {
      files.put(keyValue.getKey().toStringUtf8().substring(PREFIX.length()), keyValue.getValue());
    }
    return files;
  }

  private static void assertNothingLost(EventLog log, List<FileTreeUploader.Change> acknowledged) {
    assertEquals(List.of(), log.violations());
    for (FileTreeUploader.Change change : acknowledged) {
      Optional<ByteString> actual =
          log.stateAt(change.key(), change.revision()).map(KeyValue::getValue);
      assertEquals(change.content(), actual, change::key);
      assertTrue(
          log.eventsAt(change.revision()).stream()
              .anyMatch(event -> event.getKv().getKey().toStringUtf8().equals(change.key())),
          change::key);
    }
  }
}
