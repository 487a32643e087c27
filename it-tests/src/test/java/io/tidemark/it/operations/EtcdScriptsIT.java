package io.tidemark.it.operations;

import static io.tidemark.tools.process.MemberProcess.READY_LINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.ExternalCommand.Running;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what scripts that were written for etcd expect of the process and its data directory. */
@Tag("operations")
final class EtcdScriptsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;

  /** The flags are those of Gazette's test harness, and the trap has the effect of an {@code &}. */
  @ParameterizedTest
  @CsvSource({"etcd, etcd", "other, tidemark"})
  void theProcessIsFoundByNameAndStopsOnSigint(String link, String name) throws Exception {
    Files.createSymbolicLink(directory.resolve(link), Product.script("tidemark"));
    Running member =
        clusters.register(
            ExternalCommand.of("sh", "-c", "trap '' INT; exec \"$@\"", "sh", "./" + link)
                .withArgs("--listen-peer-urls", "unix://peer.sock:0")
                .withArgs("--listen-client-urls", "unix://client.sock:0")
                .withArgs("--advertise-client-urls", "unix://client.sock:0")
                .env(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS))
                .inDirectory(directory)
                .start(directory.resolve("log")));
    member.output().awaitLine("the ready line", line -> line.contains(READY_LINE), TIMEOUT);
    String pid = Long.toString(member.process().pid());

    assertTrue(run("pgrep", "-x", name).out().lines().anyMatch(pid::equals));
    String command = run("ps", "-o", "args=", "-p", pid).out();
    assertTrue(command.matches("(?s)\\S*/" + name + " .*"), command);

    run("kill", "-INT", pid);
    assertTrue(member.process().waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    assertEquals(130, member.process().exitValue());
  }

  @Test
  @RequiresEtcd37
  void neitherEtcdNorARestoreTakesThePlaceholdersForData() throws IOException {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1));
    cluster.client(0).put("key", "value").orThrow();
    cluster.kill(0);
    MemberSpec spec = cluster.member(0).spec();
    Path db = spec.dataDir().resolve("member/snap/db");
    assertTrue(Files.readString(db).contains("is not a backup"));
    assertTrue(Files.isDirectory(spec.dataDir().resolve("member/wal")));

    for (String force : List.of("false", "true")) {
      Result etcd =
          ExternalCommand.of(EtcdBinaries.directory().resolve("etcd").toString())
              .withArgs(spec.initialClusterFlags().toArray(String[]::new))
              .withArgs("--listen-peer-urls=" + spec.peerUrl(), "--force-new-cluster=" + force)
              .withArgs("--listen-client-urls=" + spec.clientUrl())
              .withArgs("--advertise-client-urls=" + spec.clientUrl())
              .run(TIMEOUT);
      assertNotEquals(0, etcd.exitCode());
      assertTrue(etcd.err().contains("failed to open database"), etcd::describe);
    }

    Path copy = Files.copy(db, directory.resolve("backup.db"));
    Path restored = directory.resolve("restored");
    for (String command :
        List.of(
            "snapshot restore " + copy + " --skip-hash-check --data-dir=" + restored,
            "import " + spec.dataDir() + " --data-dir=" + restored,
            "snapshot status " + copy)) {
      Result result =
          ExternalCommand.of(Product.script("tidemarkctl").toString())
              .withArgs(command.split(" ", -1))
              .run(TIMEOUT);
      assertNotEquals(0, result.exitCode());
      assertTrue(result.err().contains("Make a backup with `snapshot save`"), result::describe);
      assertFalse(Files.exists(restored));
    }

    cluster.restart(0);
    assertEquals(
        "value", cluster.client(0).get("key").orThrow().getKvs(0).getValue().toStringUtf8());
  }

  private static Result run(String... command) {
    Result result = ExternalCommand.of(command).run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    return result;
  }

  /** Playbooks look a member up by its name, and skip the removal if there is none. */
  @Test
  void initialMemberThatNeverStartedHasItsName() {
    ProcessCluster cluster = clusters.startEmbedded(ClusterSpec.of(3));
    cluster.all().forEach(cluster::kill);
    cluster.all().forEach(cluster::eraseData);
    cluster.restartAll(Set.of(0, 1));
    List<Member> members = cluster.client(0).memberList().orThrow().getMembersList();
    assertEquals(
        List.of("m0", "m1", "m2"), members.stream().map(Member::getName).sorted().toList());

    Member running = members.stream().filter(m -> m.getName().equals("m1")).findAny().orElseThrow();
    assertEquals(
        members,
        cluster
            .client(0)
            .memberUpdate(running.getID(), URI.create(running.getPeerURLs(0)))
            .orThrow()
            .getMembersList());

    Member absent = members.stream().filter(m -> m.getName().equals("m2")).findAny().orElseThrow();
    cluster.client(0).memberRemove(absent.getID()).orThrow();
    assertEquals(2, cluster.client(0).memberList().orThrow().getMembersCount());
  }
}
