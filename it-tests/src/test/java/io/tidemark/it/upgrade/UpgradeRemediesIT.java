package io.tidemark.it.upgrade;

import static io.tidemark.it.support.Remedies.assertFails;
import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.assertSucceeds;
import static io.tidemark.it.support.Remedies.awaitLog;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.failToStart;
import static io.tidemark.it.support.Remedies.startWithKey;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.fixtures.TestLevel;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Follows the remedies for a downgrade that is not possible. */
@Tag("long")
class UpgradeRemediesIT {
  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @Test
  void aLaterReleaseStartsOnTheDataThatAnEarlierOneRejects() {
    FeatureLevel next = TestLevel.addTo(SupportedLevels.IMPLEMENTED).max();
    Build later = Build.current().upTo(next);
    ProcessCluster cluster = clusters.register(ClusterSpec.of(1).startAfter(later::install));
    awaitLog(cluster.member(0), "raised the feature level");
    cluster.client(0).put("key", "value").orThrow();
    assertFails(
        ctl(cluster, 0, "downgrade enable 0.7"),
        "save a snapshot and restore it with Tidemark 0.7 instead");
    cluster.kill(0);
    Build.current().install(cluster.member(0));
    failToStart(
        cluster.member(0),
        "start this member with Tidemark 99.0 or a later release that supports level "
            + next.number());
    later.install(cluster.member(0));
    cluster.restart(0);
    assertHasKey(cluster.client(0));
  }

  @Test
  @RequiresEtcd37
  void aSnapshotReplacesADowngradeToEtcd() {
    ProcessCluster cluster = startWithKey(clusters, ClusterSpec.of(1));
    assertFails(
        ctl(cluster, 0, "downgrade enable 3.6"),
        "give a Tidemark release such as 0.7, or move to etcd by restoring a snapshot");
    assertSucceeds(ctl(cluster, 0, "downgrade enable 0.7"));
    Path backup = cluster.directory().resolve("backup.db");
    assertSucceeds(ctl(cluster, 0, "snapshot save " + backup));
    assertHasKey(clusters.start(ClusterSpec.of(1, Product.ETCD).restoredFrom(backup)).client(0));
  }
}
