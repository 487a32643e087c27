package io.tidemark.it.upgrade;

import static io.tidemark.it.support.Remedies.TIMEOUT;
import static io.tidemark.it.support.Remedies.assertHasKey;
import static io.tidemark.it.support.Remedies.assertSucceeds;
import static io.tidemark.it.support.Remedies.awaitLog;
import static io.tidemark.it.support.Remedies.ctl;
import static io.tidemark.it.support.Remedies.failToStart;
import static io.tidemark.it.support.Remedies.shell;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Volumes are lost or rolled back during the upgrade from release 0.1.0. */
@SuppressWarnings("NullAway.Init")
@Tag("long")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class UpgradeVolumeLossIT {
  private static final Set<Integer> MAJORITY = Set.of(1, 2);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  private final Build current = Build.current();
  private Build first;
  private ProcessCluster cluster;

  /** Leaves three stopped members of release 0.1.0 with a hold and one key. */
  @BeforeEach
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void createCluster() throws IOException {
    first = Build.firstRelease();
    cluster = clusters.register(ClusterSpec.of(3).startAfter(first::install));
    assertSucceeds(ctl(cluster, 0, "downgrade enable 0.1"));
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
    cluster.member(0).start();
    // The warning repeats after five seconds, in which the leader has sent many heartbeats.
    MemberProcess leader = cluster.member(cluster.awaitLeader(MAJORITY));
    Await.until(
        "two warnings",
        TIMEOUT,
        () ->
            leader.recentOutput().lines().filter(line -> line.contains("timeline mismatch")).count()
                > 1);
    assertEquals(0, cluster.metrics(0).get("etcd_server_leader_changes_seen_total"));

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
      start(MAJORITY, first);
    } while (cluster.client(1).status().orThrow().getRaftTerm() <= term);
    failToStart(cluster.member(0), "the history of this member differs from the leader's");

    recover();
    assertEquals(20, cluster.client(0).get("acknowledged").orThrow().getKvs(0).getVersion());
  }

  @Test
  void oldReleaseRefusesARecoveredDirectory() {
    recover();
    Await.until("level 3", TIMEOUT, () -> cluster.metrics(0).get("tidemark_feature_level") == 3);
    cluster.kill(0);
    first.install(cluster.member(0));
    failToStart(cluster.member(0), "start this member with Tidemark 0.3");
    start(Set.of(0), current);
    assertHasKey(cluster.client(0));
  }

  @Test
  void autopilotReplacesAVolumeOnceAnUpgradedMemberLeads() {
    for (int member : MAJORITY) {
      cluster.member(member).setSpec(cluster.member(member).spec().withFlags("--autopilot"));
      current.install(cluster.member(member));
    }
    cluster.restartAll(cluster.all());
    moveLeader(cluster.awaitLeader(), 0);
    cluster.kill(2);
    cluster.eraseData(2);
    cluster.member(2).start();
    awaitLog(cluster.member(2), "move the leadership to an upgraded member");

    moveLeader(0, 1);
    cluster.awaitServing(2);
    assertHasKey(cluster.client(2));
    assertEquals(3, cluster.client(0).memberList().orThrow().getMembersCount());
  }

  private void moveLeader(int leader, int target) {
    long id = cluster.client(target).status().orThrow().getHeader().getMemberId();
    assertSucceeds(ctl(cluster, leader, "move-leader " + Long.toHexString(id)));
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
