package io.tidemark.it.upgrade;

import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.assertSucceeds;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.failToStart;
import static io.tidemark.it.support.Remedies.shell;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberSpec;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Volumes are lost or rolled back during the upgrade from the previous release. */
@SuppressWarnings("NullAway.Init")
@Tag("long")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class UpgradeVolumeLossIT {
  private static final Set<Integer> MAJORITY = Set.of(1, 2);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  private final Build current = Build.current();
  private Build previous;
  private ProcessCluster cluster;

  /** Leaves three stopped members of the previous release with a hold and one key. */
  @BeforeEach
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void createCluster() throws IOException {
    previous = Build.ofRevision(Build.previousRelease().commit());
    cluster = clusters.register(ClusterSpec.of(3).startAfter(previous::install));
    assertSucceeds(ctl(cluster, 0, "downgrade enable " + previous.version()));
    cluster.client(0).put("key", "value").orThrow();
    // The member has then also fsynced the first put.
    cluster.client(0).put("key", "value").orThrow();
    cluster.all().forEach(cluster::kill);
  }

  @Test
  void oldMemberDoesNotFollowAnEmptyCluster() {
    MAJORITY.forEach(cluster::eraseData);
    start(MAJORITY, current);
    putRepeatedly(1, "other");
    failToStart(cluster.member(0), "nothing was changed. Attach the right volume");

    recover();
    assertEquals(0, cluster.client(0).get("other").orThrow().getCount());
  }

  @Test
  void killedMemberStopsBeforeAnOldLeaderOverwritesItsLog() {
    shell(cluster, "cp -a m1 copy1 && cp -a m2 copy2");
    start(cluster.all(), current);
    putRepeatedly(0, "acknowledged");
    long term = cluster.client(0).status().orThrow().getRaftTerm();
    cluster.all().forEach(cluster::kill);
    shell(cluster, "rm -r m1 m2 && mv copy1 m1 && mv copy2 m2");
    do {
      MAJORITY.forEach(cluster::kill);
      start(MAJORITY, previous);
    } while (cluster.client(1).status().orThrow().getRaftTerm() <= term);
    failToStart(cluster.member(0), "the history of this member differs from the leader's");

    recover();
    assertEquals(20, cluster.client(0).get("acknowledged").orThrow().getKvs(0).getVersion());
  }

  private void start(Set<Integer> members, Build build) {
    members.forEach(member -> build.install(cluster.member(member)));
    cluster.restartAll(members);
  }

  private void putRepeatedly(int member, String key) {
    for (int i = 0; i < 20; i++) {
      cluster.client(member).put(key, "").orThrow();
    }
  }

  /** Forces a new cluster from the first member, with the current build. */
  private void recover() {
    cluster.all().forEach(cluster::kill);
    MemberSpec spec = cluster.member(0).spec();
    cluster.member(0).setSpec(spec.withFlags("--force-new-cluster"));
    start(Set.of(0), current);
    cluster.member(0).setSpec(spec);
    assertHasKey(cluster.client(0));
  }
}
