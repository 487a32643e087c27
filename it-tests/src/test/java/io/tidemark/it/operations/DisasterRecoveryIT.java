package io.tidemark.it.operations;

import static io.tidemark.tools.process.MemberProcess.REMOVED_LINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.statemachine.stamp.ClockBump;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import io.tidemark.tools.process.TimeoutScale;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the procedures of {@code docs/operations/disaster-recovery.md}, such as recovering after
 * two of three members have lost their disks.
 */
@Tag("operations")
class DisasterRecoveryIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  @Tag("long")
  void restoresClusterFromSurvivorsSnapshot() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "applies only to Tidemark");
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3));
    for (int i = 0; i < 50; i++) {
      cluster.client(i % 3).put("key" + i % 20, "value" + i).orThrow();
    }
    ReplicaStates.State before = ReplicaStates.assertConsistent(cluster);

    for (int lost = 1; lost < 3; lost++) {
      cluster.kill(lost);
      Directories.deleteRecursively(cluster.member(lost).spec().dataDir());
    }
    // The survivor has no quorum for writes, but can still serve a snapshot.
    Path file = cluster.directory().resolve("survivor.db");
    assertSucceeds(ctl("--endpoints=" + cluster.endpoint(0), "snapshot", "save", file.toString()));
    cluster.kill(0);
    Path kept = cluster.directory().resolve("kept");
    Files.move(cluster.member(0).spec().dataDir(), kept);

    // The third initial member starts without the backup and receives the data from the others.
    cluster.restoreFrom(0, file);
    cluster.restoreFrom(1, file);
    cluster.restartAll(Set.of(0, 1, 2));

    ReplicaStates.State after = ReplicaStates.assertConsistent(cluster);
    assertEquals(before.revision(), after.revision());
    assertEquals(before.kvs(), after.kvs());
    assertEquals(before.events(), after.events());
    long next = cluster.client(2).put("key0", "again").orThrow().getHeader().getRevision();
    assertEquals(before.revision() + 1, next);

    // The restored cluster must tolerate the failure and restart of a member, like any other.
    cluster.kill(cluster.awaitLeader());
    Set<Integer> alive = Set.copyOf(runningMembers(cluster));
    cluster.awaitLeader(alive);
    RangeResponse read = cluster.client(alive.iterator().next()).get("key0").orThrow();
    assertEquals("again", read.getKvs(0).getValue().toStringUtf8());
    for (int i = 0; i < 3; i++) {
      if (!alive.contains(i)) {
        cluster.restart(i);
      }
    }
    assertEquals(next, ReplicaStates.assertConsistent(cluster).revision());
  }

  /**
   * A restarted survivor serves no requests without a leader, so the snapshot is taken from its
   * data directory.
   */
  @Test
  void savesSnapshotFromStoppedMembersDataDir() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "applies only to Tidemark");
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(1));
    for (int i = 0; i < 50; i++) {
      cluster.client(0).put("key" + i % 20, "value" + i).orThrow();
    }
    ReplicaStates.State before = ReplicaStates.assertConsistent(cluster);
    Path data = cluster.member(0).spec().dataDir();
    Path backups = Files.createDirectory(cluster.directory().resolve("backups"));
    Path file = backups.resolve("offline.db");
    ExternalCommand save = ctl("snapshot", "save", "--data-dir=" + data, file.toString());
    assertEquals(
        "Error: the member in "
            + data
            + " is running; stop it, or use --endpoints instead of --data-dir\n",
        save.run(TIMEOUT).err());
    assertEquals(Map.of(), contents(backups));

    cluster.kill(0); // The store was never flushed, so all writes exist only in the Raft log.
    Map<Path, ByteString> stopped = contents(data);
    Result saved = save.run(TIMEOUT);
    assertEquals(0, saved.exitCode(), saved::describe);
    assertTrue(saved.out().startsWith("Read " + data + ": revision 51, "), saved::describe);
    assertEquals(stopped, contents(data));
    assertEquals(Set.of(file), contents(backups).keySet());

    Directories.deleteRecursively(data);
    cluster.restoreFrom(0, file);
    cluster.restart(0);
    assertEquals(before, ReplicaStates.state(cluster.client(0), before.revision()));
  }

  private static Map<Path, ByteString> contents(Path tree) throws IOException {
    Map<Path, ByteString> contents = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(tree)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        contents.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  /** No store is flushed in this test, so recovery must replay the Raft log. */
  @Test
  void survivorRecoversAsSingleMemberCluster() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "applies only to Tidemark");
    ProcessCluster cluster = clustersExtension.startEmbedded(ClusterSpec.of(3));
    for (int i = 0; i < 50; i++) {
      cluster.client(i % 3).put("key" + i % 20, "value" + i).orThrow();
    }
    ReplicaStates.State before = ReplicaStates.assertConsistent(cluster);
    ResponseHeader originalHeader = cluster.client(0).status().orThrow().getHeader();
    for (int i = 0; i < 3; i++) {
      cluster.kill(i);
    }
    Directories.deleteRecursively(cluster.member(1).spec().dataDir());

    MemberSpec survivorSpec = cluster.member(0).spec();
    recover(survivorSpec);
    cluster.restart(0);
    assertEquals(before, ReplicaStates.state(cluster.client(0), before.revision()));
    ResponseHeader recoveredHeader = cluster.client(0).status().orThrow().getHeader();
    assertEquals(originalHeader.getClusterId(), recoveredHeader.getClusterId());
    assertEquals(List.of(originalHeader.getMemberId()), memberIds(cluster, 0));

    // This member restarts with its old data directory. Only a process has a log of its own.
    cluster.member(2).startProgram();
    assertEquals(1, cluster.member(2).awaitExit(TimeoutScale.scale(TIMEOUT)), cluster::logs);
    String last = cluster.member(2).recentOutput();
    assertTrue(last.contains(REMOVED_LINE), last);

    PutResponse next = cluster.client(0).put("key0", "alone").orThrow();
    assertEquals(before.revision() + 1, next.getHeader().getRevision());

    int newMember = cluster.allocateMember();
    MemberSpec spec = cluster.member(newMember).spec();
    String urls = "--peer-urls=" + spec.peerUrl();
    assertSucceeds(ctl("--endpoints=" + cluster.endpoint(0), "member", "add", spec.name(), urls));
    cluster.join(
        newMember, "m0=" + survivorSpec.peerUrl() + "," + spec.name() + "=" + spec.peerUrl());
    cluster.awaitServing(newMember);
    long revision = next.getHeader().getRevision();
    assertEquals(
        ReplicaStates.state(cluster.client(0), revision),
        ReplicaStates.state(cluster.client(newMember), revision));
    assertEquals(memberIds(cluster, 0), memberIds(cluster, newMember));
    cluster.client(newMember).put("key1", "two").orThrow();
  }

  /** Runs {@code scripts/recover} with logging to a file, and checks the outcome in that log. */
  private static void recover(MemberSpec member) throws IOException {
    Path log = member.home().resolve("recovery.log");
    Result result =
        ExternalCommand.of(Product.script("recover").toString())
            .withArgs(member.allFlags().toArray(String[]::new))
            .withArgs("--log-outputs=" + log, "--bump-revision", "0")
            .run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    assertTrue(
        Files.readString(log).contains("forced a new single-member cluster"), result::describe);
  }

  @Test
  void recoverMakesWatchersReloadAndReadsAConfigurationFileAsSaved() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "applies only to Tidemark");
    ProcessCluster cluster = clustersExtension.startEmbedded(ClusterSpec.of(3));
    cluster.client(0).put("key", "value").orThrow();
    cluster.kill(0);
    cluster.client(cluster.awaitLeader(Set.of(1, 2))).put("key", "lost").orThrow();
    Set.of(1, 2).forEach(cluster::kill);

    MemberSpec spec = cluster.member(0).spec();
    String yaml =
        "data-dir:\t%s\t# comment\r\nlisten-client-urls: %s\r\nadvertise-client-urls: %2$s\r\nlisten-peer-urls: %s\r\ninitial-advertise-peer-urls: %3$s\r\n"
            .formatted(spec.dataDir(), spec.clientUrl(), spec.peerUrl());
    Path file = Files.writeString(spec.home().resolve("etcd.yml"), yaml, StandardCharsets.UTF_16);
    long lowest = ClockBump.revisionAt(System.currentTimeMillis());
    assertSucceeds(
        ExternalCommand.of(Product.script("recover").toString(), "--config-file=" + file));

    cluster.restart(0);
    RangeResponse read = cluster.client(0).get("key").orThrow();
    assertEquals("value", read.getKvs(0).getValue().toStringUtf8());
    long revision = read.getHeader().getRevision();
    // A recovery from another member can then only start higher.
    long highest = ClockBump.revisionAt(System.currentTimeMillis());
    assertTrue(lowest <= revision && revision < highest, read::toString);
    Result resumed =
        ctl("--endpoints=" + cluster.endpoint(0), "watch", "key", "--rev=4").run(TIMEOUT);
    assertTrue(resumed.err().contains("has been compacted"), resumed::describe);
    assertEquals(
        revision + 1, cluster.client(0).put("key", "new").orThrow().getHeader().getRevision());
  }

  /** Recovering an empty data directory would otherwise bootstrap an empty cluster. */
  @Test
  void recoverRejectsEmptyDataDir(@TempDir Path home) {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "applies only to Tidemark");
    int peer = PortAllocator.allocate();
    String initial = "m0=http://127.0.0.1:" + peer;
    MemberSpec member =
        new MemberSpec(
            "m0", PortAllocator.allocate(), peer, "http", home, initial, List.of(), Map.of());
    ExternalCommand script = ExternalCommand.of(Product.script("recover").toString());
    Result result = script.withArgs(member.allFlags().toArray(String[]::new)).run(TIMEOUT);
    assertEquals(1, result.exitCode(), result::describe);
    assertEquals(
        "recover: " + member.dataDir() + " contains no member data; check --data-dir\n",
        result.err());
    assertFalse(Files.exists(member.dataDir()));
  }

  private static List<Long> memberIds(ProcessCluster cluster, int viaMember) {
    return cluster.client(viaMember).memberList().orThrow().getMembersList().stream()
        .map(Member::getID)
        .toList();
  }

  @Test
  void restoreBumpsRevisionAndMarksCompacted() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "applies only to Tidemark");
    ProcessCluster lost = clustersExtension.start(ClusterSpec.of(1));
    long revision = lost.client(0).put("key", "value").orThrow().getHeader().getRevision();
    Path file = lost.directory().resolve("backup.db");
    assertSucceeds(ctl("--endpoints=" + lost.endpoint(0), "snapshot", "save", file.toString()));
    lost.kill(0);
    Directories.deleteRecursively(lost.member(0).spec().dataDir());
    assertSucceeds(
        ctl("snapshot", "restore", file.toString(), "--bump-revision=1000000", "--mark-compacted")
            .withArgs(lost.member(0).spec().initialClusterFlags().toArray(String[]::new)));
    lost.restart(0);

    RangeResponse read = lost.client(0).get("key").orThrow();
    assertEquals(revision + 1_000_000, read.getHeader().getRevision());
    assertEquals("value", read.getKvs(0).getValue().toStringUtf8());
    assertEquals(revision, read.getKvs(0).getModRevision());
    assertFalse(ReplicaStates.isReadableLocally(lost.client(0), revision));
    assertEquals(
        revision + 1_000_001,
        lost.client(0).put("key", "next").orThrow().getHeader().getRevision());

    lost.kill(0);
    Directories.deleteRecursively(lost.member(0).spec().dataDir());
    assertSucceeds(
        ctl("snapshot", "restore", file.toString(), "--bump-revision=auto")
            .withArgs(lost.member(0).spec().initialClusterFlags().toArray(String[]::new)));
    long lowest = ClockBump.revisionAt(System.currentTimeMillis());
    lost.restart(0);
    long bumped = lost.client(0).get("key").orThrow().getHeader().getRevision();
    assertTrue(bumped >= lowest, () -> bumped + " is below " + lowest);
    assertFalse(ReplicaStates.isReadableLocally(lost.client(0), bumped - 1));
  }

  /** Without the clock, every restore or recovery of the same data would use the same revisions. */
  @Test
  void anAutomaticBumpIsRefusedIfTheRevisionIsAheadOfTheClock() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "applies only to Tidemark");
    ProcessCluster cluster = clustersExtension.startEmbedded(ClusterSpec.of(1));
    MemberSpec spec = cluster.member(0).spec();
    cluster.client(0).put("key", "value").orThrow();
    cluster.kill(0);
    ExternalCommand recover =
        ExternalCommand.of(Product.script("recover").toString())
            .withArgs(spec.allFlags().toArray(String[]::new));
    assertSucceeds(recover.withArgs("--force-new-cluster-bump-revision=1000000000000000"));

    Result recovery = recover.run(TIMEOUT);
    assertEquals(1, recovery.exitCode(), recovery::describe);
    assertTrue(
        recovery.err().contains("give --force-new-cluster-bump-revision=1000000000"),
        recovery::describe);

    cluster.restart(0);
    assertEquals(1, cluster.client(0).get("key").orThrow().getCount());
    Path file = cluster.directory().resolve("backup.db");
    assertSucceeds(ctl("--endpoints=" + cluster.endpoint(0), "snapshot", "save", file.toString()));
    Path target = cluster.directory().resolve("restored");
    Result restore =
        ctl("snapshot", "restore", file.toString(), "--bump-revision=auto", "--data-dir=" + target)
            .run(TIMEOUT);
    assertEquals(1, restore.exitCode(), restore::describe);
    assertTrue(
        restore.err().contains("--bump-revision 1000000000 --mark-compacted"), restore::describe);
    assertFalse(Files.exists(target));
  }

  private static List<Integer> runningMembers(ProcessCluster cluster) {
    return Stream.of(0, 1, 2).filter(i -> cluster.member(i).isAlive()).toList();
  }

  private static ExternalCommand ctl(String... args) {
    return ExternalCommand.of(Product.script("tidemarkctl").toString()).withArgs(args);
  }

  private static void assertSucceeds(ExternalCommand externalCommand) {
    Result result = externalCommand.run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
  }
}
