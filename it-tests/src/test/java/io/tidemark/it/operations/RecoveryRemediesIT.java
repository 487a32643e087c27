package io.tidemark.it.operations;

import static io.tidemark.it.support.Remedies.TIMEOUT;
import static io.tidemark.it.support.Remedies.addAndJoin;
import static io.tidemark.it.support.Remedies.assertFails;
import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.assertSucceeds;
import static io.tidemark.it.support.Remedies.awaitLog;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.failToStart;
import static io.tidemark.it.support.Remedies.shell;
import static io.tidemark.it.support.Remedies.startWithKey;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.DataDirInspector;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.TmpfsDisk;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Follows the remedies for a member whose files are lost, damaged or outdated, or whose disk fails.
 */
@Tag("long")
class RecoveryRemediesIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rm -r m2/member/raft | remove this member from the cluster and add it again with an empty data directory
          rm -r m2 | remove the member and add it again with an empty one
          """)
  void aDamagedMemberIsReplaced(String damage, String remedy) {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(3));
    long id = idOf(cluster, 2);
    cluster.kill(2);
    cluster.awaitLeader(Set.of(0, 1));
    shell(cluster, damage);
    failToStart(cluster.member(2), remedy);
    replaceLastMember(cluster, id);
  }

  @Test
  void theVolumeOfAnEarlierClusterIsExchangedOrItsMemberReplaced() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3));
    cluster.all().forEach(cluster::kill);
    shell(cluster, "mv m2 earlier; rm -r m0 m1");
    cluster.restartAll(cluster.all());
    cluster.client(2).put("key", "value").orThrow();
    long id = idOf(cluster, 2);
    cluster.kill(2);
    shell(cluster, "mv m2 right; cp -a earlier m2");
    failToStart(cluster.member(2), "Attach the right volume");
    shell(cluster, "rm -r m2; mv right m2");
    cluster.restart(2);
    assertHasKey(cluster.client(2));

    cluster.kill(2);
    shell(cluster, "rm -r m2; mv earlier m2");
    failToStart(cluster.member(2), "remove the member and add it again with an empty one");
    replaceLastMember(cluster, id);
  }

  @Test
  void bothHistoriesOfDivergedMembersAreSavedAndOneIsRecovered() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(3));
    Set<Integer> others = Set.of(0, 1);
    cluster.all().forEach(cluster::kill);
    shell(cluster, "mkdir older; cp -a m0 m1 older");
    cluster.restartAll(cluster.all());
    for (int i = 0; i < 4; i++) {
      cluster.client(2).put("history", "first").orThrow();
    }
    long term = cluster.client(2).status().orThrow().getRaftTerm();
    cluster.all().forEach(cluster::kill);
    shell(cluster, "rm -r m0 m1; mv older/* .");
    // The leader's term must not be lower than that of the third member.
    cluster.restartAll(others);
    while (cluster.client(0).status().orThrow().getRaftTerm() < term) {
      others.forEach(cluster::kill);
      cluster.restartAll(others);
    }
    for (int i = 0; i < 9; i++) {
      cluster.client(0).put("history", "second").orThrow();
    }

    failToStart(cluster.member(2), "save a copy of every data directory");
    others.forEach(cluster::kill);
    assertEquals("history\nsecond\n", readHistoryFromACopy(cluster, "m0"));
    assertEquals("history\nfirst\n", readHistoryFromACopy(cluster, "m2"));

    cluster.member(2).setSpec(cluster.member(2).spec().withFlags("--force-new-cluster"));
    cluster.restart(2);
    assertHasKey(cluster.client(2));
    assertEquals("history\nfirst\n", assertSucceeds(ctl(cluster, 2, "get history")));
  }

  private String readHistoryFromACopy(ProcessCluster cluster, String name) {
    Path copy = cluster.directory().resolve(name + "-copy");
    Path backup = cluster.directory().resolve(name + ".db");
    shell(cluster, "cp -a " + name + " " + copy);
    assertSucceeds(ctl("snapshot save --data-dir " + copy + " " + backup));
    return assertSucceeds(
        ctl(clusters.start(ClusterSpec.of(1).restoredFrom(backup)), 0, "get history"));
  }

  private static void replaceLastMember(ProcessCluster cluster, long id) {
    Await.until(
        "member remove to succeed", TIMEOUT, () -> cluster.client(0).memberRemove(id).isSuccess());
    shell(cluster, "rm -rf m2");
    addAndJoin(cluster, 2, 0);
    cluster.client(2).put("replaced", "").orThrow();
    assertEquals(3, cluster.client(2).memberList().orThrow().getMembersCount());
  }

  private static long idOf(ProcessCluster cluster, int member) {
    return cluster.client(member).status().orThrow().getHeader().getMemberId();
  }

  @Test
  void theOnlyMemberRestartsOnceTheCauseIsFixedOrFromABackup() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1));
    Path backup = cluster.directory().resolve("backup.db");
    assertSucceeds(ctl(cluster, 0, "snapshot save " + backup));
    cluster.kill(0);
    shell(
        cluster,
        "store=m0/member/kv/$(cat m0/member/kv/CURRENT); rm $store/LOCK; mkdir $store/LOCK");
    failToStart(cluster.member(0), "keep the data directory, fix the cause and restart the member");
    shell(cluster, "rmdir m0/member/kv/*/LOCK");
    cluster.restart(0);
    assertHasKey(cluster.client(0));

    cluster.kill(0);
    shell(cluster, "rm -r m0/member/raft");
    failToStart(cluster.member(0), "keep the files and restore a backup instead");
    shell(cluster, "mv m0 kept");
    cluster.restoreFrom(0, backup);
    cluster.restart(0);
    assertHasKey(cluster.client(0));
  }

  @Test
  void anotherMembersDirectoryReplacesALogWithAGap() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(2).flags("--snapshot-count=50"));
    // Only closed segments are purged, and a segment holds 1 MiB.
    Await.until(
        "the log to be purged",
        TIMEOUT,
        () -> {
          cluster.client(0).put("bulk", "x".repeat(20_000)).orThrow();
          return DataDirInspector.of(cluster, 0).firstLogIndex() > 1;
        });
    cluster.all().forEach(cluster::kill);
    shell(cluster, "rm -r m0/member/kv m0/member/raft/*/sm/*");
    Path backup = cluster.directory().resolve("backup.db");
    String save = "snapshot save " + backup + " --data-dir=";
    String remedy = "use another member's data directory or a backup";
    MemberSpec damaged = cluster.member(0).spec();
    assertFails(ctl(save + damaged.dataDir()), remedy);
    cluster.member(0).setSpec(damaged.withFlags("--force-new-cluster"));
    failToStart(cluster.member(0), remedy);

    MemberSpec intact = cluster.member(1).spec();
    assertSucceeds(ctl(save + intact.dataDir()));
    cluster.member(1).setSpec(intact.withFlags("--force-new-cluster"));
    cluster.restart(1);
    assertHasKey(cluster.client(1));
    assertHasKey(clusters.start(ClusterSpec.of(1).restoredFrom(backup)).client(0));
  }

  @Test
  void defragmentationSucceedsOnceTheDiskHasSpace() throws IOException {
    assumeTrue(TmpfsDisk.isAvailable(), "needs permission to mount a tmpfs");
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1).smallDisks(Set.of(0)));
    MemberClient client = cluster.client(0);
    byte[] bytes = new byte[750_000];
    new Random(1).nextBytes(bytes);
    String value = Base64.getEncoder().encodeToString(bytes);
    for (int i = 0; i < 24; i++) {
      client.put("large" + i, value).orThrow();
    }
    client.delete("large0").orThrow();
    client.delete("large23").orThrow();
    long revision = client.put("last", "").orThrow().getHeader().getRevision();
    // A graceful stop flushes the values, so that they need no more space.
    cluster.member(0).terminate();
    assertEquals(0, cluster.member(0).awaitExit(TIMEOUT));
    cluster.restart(0);
    assertSucceeds(ctl(cluster, 0, "compaction --physical " + revision));
    Path data = cluster.member(0).spec().dataDir();
    Path filler = data.resolve("filler");
    fill(filler);
    String defrag = "defrag --command-timeout=3m";
    assertNotEquals(0, ctl(cluster, 0, defrag).exitCode());
    assertEquals(1, cluster.member(0).awaitExit(TIMEOUT));
    cluster
        .member(0)
        .output()
        .awaitLine(
            "the remedy", line -> line.contains("free up space or enlarge the volume"), TIMEOUT);

    Files.delete(filler);
    cluster.restart(0);
    assertSucceeds(ctl(cluster, 0, defrag));
    for (int i = 1; i < 23; i++) {
      assertEquals(value, client.get("large" + i).orThrow().getKvs(0).getValue().toStringUtf8());
    }
  }

  /** Appends to a file until its disk has 8 MiB left. */
  private static void fill(Path file) {
    try (FileOutputStream out = new FileOutputStream(file.toFile(), true)) {
      out.write(new byte[(int) Math.max(0, file.toFile().getUsableSpace() - (8 << 20))]);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aLeaderWhoseLogStalledCatchesUpOnceItsDiskWorks() {
    List<Integer> ports = PortAllocator.allocate(3);
    Iterator<Integer> port = ports.iterator();
    ProcessCluster cluster =
        clusters.register(
            ClusterSpec.of(3)
                .start(spec ->
                    spec.withEnvironment(Map.of("GOFAIL_HTTP", "127.0.0.1:" + port.next()))));
    int leader = cluster.awaitLeader();
    shell(
        cluster,
        "curl -sf --noproxy '*' -XPUT -d'1*sleep(8000)' 127.0.0.1:"
            + ports.get(leader)
            + "/walBeforeSync");
    cluster.client(cluster.otherThan(leader)).put("key", "value").orThrow();
    awaitLog(cluster.member(leader), "has stalled; transferring leadership; check the disk");

    cluster.awaitServing(leader);
    assertHasKey(cluster.client(leader));
    cluster.kill(cluster.otherThan(leader));
    Await.until(
        "a write that needs the recovered disk",
        TIMEOUT,
        () -> cluster.client(leader).put("recovered", "").isSuccess());
  }
}
