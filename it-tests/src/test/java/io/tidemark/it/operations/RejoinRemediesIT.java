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

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Makes the common mistakes of a recovery, and follows the remedies that they print. */
@Tag("long")
class RejoinRemediesIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void aMemberThatLostItsVolumeWithTheQuorumRejoinsAfterTheRecovery() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(3));
    for (int lost : Set.of(1, 2)) {
      cluster.kill(lost);
      cluster.eraseData(lost);
    }
    failToStart(cluster.member(1), "first recover it from a member that has its data");

    ExternalCommand recover =
        ExternalCommand.of(Product.script("recover").toString())
            .withArgs(cluster.member(0).spec().allFlags().toArray(String[]::new));
    assertFails(recover.run(TIMEOUT), "If the member is still running, stop it first");
    cluster.kill(0);
    assertSucceeds(recover.run(TIMEOUT));
    cluster.restart(0);

    failToStart(cluster.member(1), "start it with the settings that this command prints");
    addAndJoin(cluster, 1, 0);
  }

  @Test
  void aMemberThatWasRestoredWithOtherFlagsIsRestoredAgain() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(3));
    Path backup = cluster.directory().resolve("backup.db");
    assertSucceeds(ctl(cluster, 0, "snapshot save " + backup));
    cluster.all().forEach(cluster::kill);
    cluster.all().forEach(cluster::eraseData);
    cluster.restoreFrom(0, backup);
    cluster.restoreFrom(1, backup);
    String flags = String.join(" ", cluster.member(2).spec().initialClusterFlags());
    assertSucceeds(
        ctl("snapshot restore " + backup + " --bump-revision=9 --mark-compacted " + flags));
    cluster.restartAll(Set.of(0, 1));
    cluster.member(2).start();
    awaitLog(cluster.member(2), "stop this member and move its data directory aside");

    cluster.kill(2);
    shell(cluster, "mv m2 aside");
    cluster.restoreFrom(2, backup);
    cluster.restart(2);
    assertHasKey(cluster.client(2));
  }

  /** The second restore begins beside a cluster that was itself restored. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void membersAreRestoredOneAfterAnother(boolean autopilot) {
    ProcessCluster cluster =
        startWithKey(clusters, ClusterSpec.of(3).flags("--autopilot=" + autopilot));
    for (String name : List.of("first.db", "second.db")) {
      Path backup = cluster.directory().resolve(name);
      cluster.client(0).put(name, "v").orThrow();
      assertSucceeds(ctl(cluster, 0, "snapshot save " + backup));
      cluster.client(0).put("later", "v").orThrow();
      for (int member = 0; member < 3; member++) {
        cluster.kill(member);
        cluster.eraseData(member);
        cluster.restoreFrom(member, backup);
        if (member == 0) {
          cluster.member(0).start();
          awaitLog(cluster.member(0), "Restore the same file on them");
        } else {
          cluster.restart(member);
        }
      }
      for (int member = 0; member < 3; member++) {
        cluster.awaitServing(member);
        assertEquals(1, cluster.client(member).get(name).orThrow().getCount());
        assertEquals(0, cluster.client(member).get("later").orThrow().getCount());
      }
    }
  }
}
