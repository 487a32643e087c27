package io.tidemark.it.upgrade;

import static io.tidemark.it.support.Remedies.TIMEOUT;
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
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Follows the remedies for a feature level that is too low or too high. */
@Tag("long")
class UpgradeRemediesIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void policiesAndBackupsWorkOnceTheUpgradeIsFinished() {
    Build current = Build.current();
    ProcessCluster cluster =
        clusters.register(
            ClusterSpec.of(1).startAfter(current.upTo(FeatureLevel.LEVEL_1)::install));
    cluster.client(0).put("key", "value").orThrow();
    assertSucceeds(ctl(cluster, 0, "downgrade enable 0.1"));
    String policy = "policy set --prefix=/p --priority=low";
    assertFails(
        ctl(cluster, 0, policy),
        "run Tidemark 0.2 or later on all members, and finish the upgrade with `downgrade cancel`");

    MemberProcess member = cluster.member(0);
    Path archive = cluster.directory().resolve("archive");
    member.kill();
    current.install(member);
    member.setSpec(member.spec().withFlags("--backup-url=" + archive));
    cluster.restart(0);
    awaitLog(member, "the continuous backup needs feature level 2; cancel the downgrade");
    assertSucceeds(ctl(cluster, 0, "downgrade cancel"));
    awaitLog(member, "raised the feature level");
    Await.until("the policy", TIMEOUT, () -> ctl(cluster, 0, policy).exitCode() == 0);
    Path backup = cluster.directory().resolve("backup.db");
    String restore = "backup restore " + archive + " --latest --output=" + backup;
    Await.until("a backup", TIMEOUT, () -> ctl(restore).exitCode() == 0);
    member.kill();
    assertHasKey(clusters.start(ClusterSpec.of(1).restoredFrom(backup)).client(0));
  }

  @Test
  void aLaterReleaseStartsOnTheDataThatAnEarlierOneRejects() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1));
    cluster.kill(0);
    Build.current().upTo(FeatureLevel.LEVEL_1).install(cluster.member(0));
    failToStart(
        cluster.member(0),
        "start this member with Tidemark 0.3 or a later release that supports level 3");
    Build.current().install(cluster.member(0));
    cluster.restart(0);
    assertHasKey(cluster.client(0));
  }

  @Test
  @RequiresEtcd37
  void aSnapshotReplacesADowngradeToEtcd() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1));
    assertFails(
        ctl(cluster, 0, "downgrade enable 3.6"),
        "give a Tidemark release such as 0.3, or move to etcd by restoring a snapshot");
    assertSucceeds(ctl(cluster, 0, "downgrade enable 0.3"));
    Path backup = cluster.directory().resolve("backup.db");
    assertSucceeds(ctl(cluster, 0, "snapshot save " + backup));
    assertHasKey(clusters.start(ClusterSpec.of(1, Product.ETCD).restoredFrom(backup)).client(0));
  }

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void aSnapshotReplacesADowngradeToTheFirstRelease() throws IOException {
    Build first = Build.release("0.1.0");
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1));
    // Release 0.1 has neither policies nor the column family for large values.
    String large = "v".repeat(100_000);
    cluster.client(0).put("large", large).orThrow();
    assertSucceeds(ctl(cluster, 0, "policy set --prefix=/p --priority=low"));
    assertFails(
        ctl(cluster, 0, "downgrade enable 0.1"),
        "save a snapshot and restore it with Tidemark 0.1 instead");

    Path backup = cluster.directory().resolve("backup.db");
    assertSucceeds(ctl(cluster, 0, "snapshot save " + backup));
    cluster.kill(0);
    shell(cluster, "mv m0 kept");
    assertSucceeds(
        first
            .tidemarkctl("snapshot", "restore", backup.toString())
            .withArgs(cluster.member(0).spec().initialClusterFlags().toArray(String[]::new))
            .run(TIMEOUT));
    first.install(cluster.member(0));
    cluster.restart(0);
    assertHasKey(cluster.client(0));
    assertEquals("large\n" + large + "\n", assertSucceeds(ctl(cluster, 0, "get large")));
  }
}
