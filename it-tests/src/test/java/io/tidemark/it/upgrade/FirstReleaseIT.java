package io.tidemark.it.upgrade;

import static io.tidemark.it.support.Remedies.TIMEOUT;
import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.assertSucceeds;
import static io.tidemark.it.support.Remedies.awaitLog;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.failToStart;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberSpec;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A member of release 0.1.0 is not accepted as a peer, but its data stays usable. */
@SuppressWarnings("NullAway.Init")
@Tag("long")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class FirstReleaseIT {
  private static final String REMEDY = "first run Tidemark 0.2 on all members";

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  private final Build current = Build.current();
  private Build first;
  private ProcessCluster cluster;

  /** Starts three members of release 0.1.0 with a hold and one key. */
  @BeforeEach
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void createCluster() throws IOException {
    first = Build.release("0.1.0");
    cluster = clusters.register(ClusterSpec.of(3).startAfter(first::install));
    assertSucceeds(ctl(cluster, 0, "downgrade enable 0.1"));
    cluster.client(0).put("key", "value").orThrow();
    // The member has then also fsynced the first put.
    cluster.client(0).put("key", "value").orThrow();
  }

  @Test
  void upgradeSucceedsOnlyThroughTheSecondRelease() throws IOException {
    Build second = Build.release("0.2.0");
    cluster.kill(0);
    current.install(cluster.member(0));
    cluster.member(0).start();
    awaitLog(cluster.member(0), REMEDY);

    // The hold at level 1 stays until the end.
    upgradeEachMember(second);
    upgradeEachMember(current);
    assertEquals(1, cluster.metrics(0).get("tidemark_feature_level"));
    assertSucceeds(ctl(cluster, 0, "downgrade cancel"));
    awaitHighestLevel();
    cluster.clients().forEach(client -> assertHasKey(client));
  }

  @Test
  void emptyMemberDoesNotStartBesideIt() {
    cluster.kill(0);
    cluster.eraseData(0);
    current.install(cluster.member(0));
    failToStart(cluster.member(0), REMEDY);
  }

  @Test
  void itRefusesARecoveredDirectory() {
    cluster.all().forEach(cluster::kill);
    MemberSpec spec = cluster.member(0).spec();
    cluster.member(0).setSpec(spec.withFlags("--force-new-cluster"));
    start(0, current);
    cluster.member(0).setSpec(spec);
    awaitHighestLevel();
    cluster.kill(0);
    first.install(cluster.member(0));
    failToStart(cluster.member(0), "start this member with Tidemark 0.3");
    start(0, current);
  }

  private void upgradeEachMember(Build build) {
    for (int member = 0; member < 3; member++) {
      cluster.kill(member);
      start(member, build);
    }
  }

  private void start(int member, Build build) {
    build.install(cluster.member(member));
    cluster.restart(member);
    assertHasKey(cluster.client(member));
  }

  private void awaitHighestLevel() {
    int highest = SupportedLevels.IMPLEMENTED.max().number();
    Await.until(
        "level " + highest,
        TIMEOUT,
        () -> cluster.metrics(0).get("tidemark_feature_level") == highest);
  }
}
