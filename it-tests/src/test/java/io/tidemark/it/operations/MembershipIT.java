package io.tidemark.it.operations;

import static io.tidemark.tools.process.MemberProcess.REMOVED_LINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.checker.EventLog;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.HistoryAssertions;
import io.tidemark.it.support.PrometheusScraper;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.TimeoutScale;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests membership changes made with unmodified etcdctl under a write workload. No acknowledged
 * write may be lost, and all members must end up with the same data.
 */
@Tag("clients")
@RequiresEtcd37
class MembershipIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern INITIAL_CLUSTER = Pattern.compile("ETCD_INITIAL_CLUSTER=\"(.*)\"");

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  /** Initialized at the start of each test. */
  @SuppressWarnings("NullAway.Init")
  private ProcessCluster cluster;

  /**
   * Runs etcdctl, retrying while the cluster is reported unhealthy because a member has only just
   * started.
   */
  private Result etcdctl(int viaMember, String... args) {
    ExternalCommand externalCommand =
        EtcdBinaries.etcdctl("--endpoints=" + cluster.endpoint(viaMember))
            .withArgs("--command-timeout=20s")
            .withArgs(args);
    return Await.value(
        "a healthy cluster",
        TIMEOUT,
        () -> {
          Result result = externalCommand.run(TimeoutScale.scale(TIMEOUT));
          return result.err().contains(EtcdError.UNHEALTHY.message()) ? null : result;
        });
  }

  private String assertSucceeds(int viaMember, String... args) {
    Result result = etcdctl(viaMember, args);
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }

  private void assertRejected(String expectedError, int viaMember, String... args) {
    Result result = etcdctl(viaMember, args);
    assertEquals(1, result.exitCode(), result::describe);
    assertTrue(result.err().contains("Error: " + expectedError + "\n"), result::describe);
  }

  private String id(int member) {
    return Long.toHexString(cluster.client(member).status().orThrow().getHeader().getMemberId());
  }

  private int addAndStartMember(int viaMember, String... flags) {
    int newMember = cluster.allocateMember();
    MemberSpec spec = cluster.member(newMember).spec();
    List<String> args = new ArrayList<>(List.of("member", "add", spec.name()));
    args.add("--peer-urls=" + spec.peerUrl());
    args.addAll(List.of(flags));
    String out = assertSucceeds(viaMember, args.toArray(String[]::new));
    Matcher initial = INITIAL_CLUSTER.matcher(out);
    assertTrue(initial.find(), out);
    cluster.join(newMember, initial.group(1));
    return newMember;
  }

  private void removeMember(int viaMember, int member) {
    String id = id(member);
    String out = assertSucceeds(viaMember, "member", "remove", id);
    assertTrue(out.startsWith("Member %16s removed from cluster".formatted(id)), out);
  }

  private void assertExitsAsRemoved(int member) {
    MemberProcess process = cluster.member(member);
    assertEquals(0, process.awaitExit(TimeoutScale.scale(TIMEOUT)), process::recentOutput);
    assertTrue(process.recentOutput().contains(REMOVED_LINE), process::recentOutput);
  }

  /** Asserts that the members have the same data and member list, and returns their state. */
  private ReplicaStates.State assertConsistent(Set<Integer> members) {
    MemberClient first = cluster.client(members.iterator().next());
    long revision = first.get("health").orThrow().getHeader().getRevision();
    ReplicaStates.State state = ReplicaStates.state(first, revision);
    List<Member> memberList = first.memberList().orThrow().getMembersList();
    assertEquals(members.size(), memberList.size(), memberList::toString);
    for (int member : members) {
      assertEquals(
          state, ReplicaStates.state(cluster.client(member), revision), "member " + member);
      Await.until(
          "the member list on member " + member,
          TIMEOUT,
          () -> cluster.client(member).memberList().orThrow().getMembersList().equals(memberList));
    }
    return state;
  }

  /**
   * The Raft log of a restored member lacks the restored data, so a new member must receive a
   * snapshot.
   */
  @Test
  void restoredMemberAcceptsNewMembers() {
    ProcessCluster lost = clustersExtension.startEmbedded(ClusterSpec.of(1));
    for (int i = 0; i < 20; i++) {
      lost.client(0).put("key" + i % 7, "value" + i).orThrow();
    }
    Path file = lost.directory().resolve("backup.db");
    ExternalCommand save =
        EtcdBinaries.etcdctl("--endpoints=" + lost.endpoint(0), "snapshot", "save");
    Result saved = save.withArgs(file.toString()).run(TIMEOUT);
    assertEquals(0, saved.exitCode(), saved::describe);
    ReplicaStates.State before = ReplicaStates.state(lost.client(0), 21);

    cluster = clustersExtension.startEmbedded(ClusterSpec.of(1).restoredFrom(file));
    int second = addAndStartMember(0);
    cluster.awaitServing(second);
    int third = addAndStartMember(second);
    cluster.awaitServing(third);
    ReplicaStates.State after = assertConsistent(Set.of(0, second, third));
    assertEquals(before.revision(), after.revision());
    assertEquals(before.kvs(), after.kvs());
    assertEquals(before.events(), after.events());
    cluster.kill(0);
    cluster.awaitLeader(Set.of(second, third));
    PutResponse put = cluster.client(second).put("key0", "goes on").orThrow();
    assertEquals(22, put.getHeader().getRevision());
  }

  @Test
  void growsToThreeMembersAndShrinksUnderWrites() throws Exception {
    cluster = clustersExtension.start(ClusterSpec.of(1));
    List<KvOperation> history = new ArrayList<>();
    try (KvWorkload load = KvWorkload.start("grow", List.of(cluster.client(0)), 4, 5, 1)) {
      load.awaitChanges(20, TIMEOUT);
      int second = addAndStartMember(0);
      load.awaitChanges(20, TIMEOUT);
      cluster.awaitServing(second);

      int learner = addAndStartMember(second, "--learner");
      assertTrue(cluster.client(learner).getSerializable("key0").isSuccess());
      assertLearnerStatus(learner, 1, "[-]non_learner failed: local node is a learner\n");
      assertRejected("etcdserver: rpc not supported for learner", learner, "get", "key0");
      assertRejected("etcdserver: rpc not supported for learner", learner, "member", "list");
      assertRejected(
          "etcdserver: too many learner members in cluster",
          0,
          "member",
          "add",
          "another",
          "--learner",
          "--peer-urls=http://127.0.0.1:1");
      String id = id(learner);
      Await.until(
          "the learner's promotion",
          TIMEOUT,
          () -> etcdctl(0, "member", "promote", id).exitCode() == 0);
      assertRejected("etcdserver: can only promote a learner member", 0, "member", "promote", id);
      cluster.awaitServing(learner);
      assertLearnerStatus(learner, 0, "ok\n");
      history.addAll(load.stop());
    }
    assertConsistent(Set.of(0, 1, 2));
    int last = shrinkToOneMember(history);
    HistoryAssertions.assertHistory(new EventLog(assertConsistent(Set.of(last)).events()), history);
  }

  /**
   * Asserts the learner status in the metrics, as parsed by the Prometheus library, and in {@code
   * /readyz/non_learner}.
   */
  private void assertLearnerStatus(int member, int isLearner, String expectedProbeBody)
      throws IOException, InterruptedException {
    Map<String, String> metrics =
        PrometheusScraper.scrape(cluster.member(member).spec().clientUrl());
    for (String name : List.of("is_learner", "is_leader", "has_leader")) {
      assertEquals("gauge []", metrics.get("etcd_server_" + name), name);
    }
    Await.until(
        "etcd_server_is_learner " + isLearner,
        TIMEOUT,
        () -> cluster.metrics(member).get("etcd_server_is_learner") == isLearner);
    Await.until(
        "etcd_server_has_leader 1",
        TIMEOUT,
        () -> cluster.metrics(member).get("etcd_server_has_leader") == 1);
    URI probeUrl = cluster.member(member).spec().clientUrl().resolve("/readyz/non_learner");
    assertEquals(
        expectedProbeBody,
        HttpClient.newHttpClient()
            .send(HttpRequest.newBuilder(probeUrl).build(), BodyHandlers.ofString())
            .body());
  }

  /**
   * Removes the leader with a request to the leader itself, then removes another member. Returns
   * the index of the remaining member.
   */
  private int shrinkToOneMember(List<KvOperation> history) {
    try (KvWorkload load = KvWorkload.start("shrink", cluster.clients(), 6, 5, 2)) {
      load.awaitChanges(20, TIMEOUT);
      int leader = cluster.awaitLeader();
      removeMember(leader, leader);
      assertExitsAsRemoved(leader);
      load.awaitChanges(20, TIMEOUT);
      int remaining = leader == 0 ? 1 : 0;
      int removed = 3 - leader - remaining;
      removeMember(remaining, removed);
      // An operator may stop a member as soon as its removal is acknowledged.
      cluster.kill(removed);
      load.awaitChanges(20, TIMEOUT);
      assertRejected(
          "etcdserver: re-configuration failed due to not enough started members",
          remaining,
          "member",
          "remove",
          id(remaining));
      history.addAll(load.stop());
      return remaining;
    }
  }

  @Test
  @Tag("long")
  void replacesDeadMemberAndUpdatesPeerUrl() throws IOException {
    cluster = clustersExtension.start(ClusterSpec.of(3));
    List<KvOperation> history = new ArrayList<>();
    List<MemberClient> steady = List.of(cluster.client(0), cluster.client(1));
    try (KvWorkload load = KvWorkload.start("replace", steady, 4, 5, 3)) {
      load.awaitChanges(20, TIMEOUT);
      String dead = id(2);
      cluster.kill(2);
      assertSucceeds(0, "member", "remove", dead);
      int newMember = addAndStartMember(0);
      cluster.awaitServing(newMember);
      load.awaitChanges(20, TIMEOUT);

      cluster.member(2).start();
      assertExitsAsRemoved(2);

      String moving = id(1);
      String url = "http://127.0.0.1:" + PortAllocator.allocate();
      cluster.kill(1);
      assertSucceeds(newMember, "member", "update", moving, "--peer-urls=" + url);
      MemberSpec spec = cluster.member(1).spec();
      cluster
          .member(1)
          .setSpec(
              spec.withInitialCluster(spec.initialCluster(), List.of("--listen-peer-urls=" + url)));
      cluster.restart(1);
      load.awaitChanges(20, TIMEOUT);
      history.addAll(load.stop());

      ReplicaStates.State state = assertConsistent(Set.of(0, 1, newMember));
      HistoryAssertions.assertHistory(new EventLog(state.events()), history);
      assertRejectsRestartWithoutData(newMember);
    }
  }

  /** Asserts that a member that has lost its data directory cannot rejoin under its old ID. */
  private void assertRejectsRestartWithoutData(int member) throws IOException {
    MemberProcess process = cluster.member(member);
    String id = id(member);
    process.kill();
    Directories.deleteRecursively(process.spec().dataDir());
    process.start();
    assertEquals(1, process.awaitExit(TimeoutScale.scale(TIMEOUT)), process::recentOutput);
    assertTrue(
        process.recentOutput().contains("member " + id + " has already been bootstrapped"),
        process::recentOutput);
  }
}
