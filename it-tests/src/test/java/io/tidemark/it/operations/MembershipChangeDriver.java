package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.checker.EventLog;
import io.tidemark.it.client.CallResult;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.harness.ReplicaStates;
import io.tidemark.it.history.KvOperation;
import io.tidemark.it.history.KvWorkload;
import io.tidemark.it.operations.MembershipChangeTimings.Kind;
import io.tidemark.it.process.Await;
import io.tidemark.it.process.MemberProcess;
import io.tidemark.it.process.MemberSpec;
import io.tidemark.it.process.PortAllocator;
import io.tidemark.it.process.TimeoutScale;
import io.tidemark.it.support.HistoryAssertions;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster whose members are changed one after the other under writes through all of them, and
 * what it should look like. A member may be killed while a change is asked for; it is started again
 * before the change is settled. One thread.
 */
final class MembershipChangeDriver {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final int CLIENTS = 4;
  private static final int KEYS = 5;

  /** About 400 changes a second: a lone leader at full rate outruns any newcomer on two cores. */
  private static final Duration THINK_TIME = Duration.ofMillis(10);

  private final ProcessCluster cluster;
  private final Set<Integer> voters = new TreeSet<>();
  private final Set<Integer> learners = new TreeSet<>();
  private final Map<Integer, Long> ids = new HashMap<>();
  private final List<KvOperation> history = new ArrayList<>();
  private final MembershipChangeTimings timings = new MembershipChangeTimings();
  private int workloadCount;

  MembershipChangeDriver(ProcessCluster cluster) {
    this.cluster = cluster;
    for (int i = 0; i < cluster.size(); i++) {
      voters.add(i);
      ids.put(i, cluster.client(i).status().orThrow().getHeader().getMemberId());
    }
  }

  /**
   * Somebody to kill while a change is asked for.
   *
   * @param member who
   * @param delayNanos how long after the request was sent
   */
  record ScheduledKill(int member, long delayNanos) {}

  Set<Integer> voters() {
    return voters;
  }

  Set<Integer> learners() {
    return learners;
  }

  List<KvOperation> history() {
    return history;
  }

  MembershipChangeTimings timings() {
    return timings;
  }

  int leader() {
    return cluster.awaitLeader(voters);
  }

  /** Adds a member and starts it; gives its number. */
  int add(boolean learner, int viaMember, @Nullable ScheduledKill kill) {
    awaitHealthy();
    int newMember = cluster.allocateMember();
    Kind kind = learner ? Kind.ADD_LEARNER : Kind.ADD_VOTER;
    runUnderWrites(
        kind,
        () -> requestAdd(kind, newMember, viaMember, kill),
        () -> {
          cluster.join(newMember, initialCluster(newMember));
          (learner ? learners : voters).add(newMember);
          awaitServing(newMember);
          awaitRestarted(kill);
        });
    return newMember;
  }

  private void requestAdd(Kind kind, int newMember, int viaMember, @Nullable ScheduledKill kill) {
    URI url = cluster.member(newMember).spec().peerUrl();
    boolean learner = kind == Kind.ADD_LEARNER;
    retryUntilApplied(
        kind + " of m" + newMember,
        viaMember,
        kill,
        client -> client.memberAdd(url, learner),
        () -> findByPeerUrl(url).isPresent());
    Member added = findByPeerUrl(url).orElseThrow();
    assertEquals(learner, added.getIsLearner());
    ids.put(newMember, added.getID());
  }

  /** Another member takes the place of one that died; that one hears of it when it comes back. */
  void replace(int dead, int viaMember) {
    long id = id(dead);
    cluster.kill(dead);
    voters.remove(dead);
    int newMember = cluster.allocateMember();
    runUnderWrites(
        Kind.REPLACE,
        () -> {
          retryUntilApplied(
              "removal of the dead m" + dead,
              viaMember,
              null,
              client -> client.memberRemove(id),
              () -> findById(id).isEmpty());
          requestAdd(Kind.REPLACE, newMember, viaMember, null);
        },
        () -> {
          cluster.join(newMember, initialCluster(newMember));
          voters.add(newMember);
          awaitServing(newMember);
        });
    cluster.member(dead).start();
    awaitRemovedExit(dead);
  }

  void promote(int learner, int viaMember, @Nullable ScheduledKill kill) {
    long id = id(learner);
    runUnderWrites(
        Kind.PROMOTE,
        () -> {
          retryUntilApplied(
              "promotion of m" + learner,
              viaMember,
              kill,
              client -> client.memberPromote(id),
              () -> findById(id).filter(member -> !member.getIsLearner()).isPresent());
          learners.remove(learner);
          voters.add(learner);
        },
        () -> {
          awaitServing(learner);
          awaitRestarted(kill);
        });
  }

  /** Removes a member, which says so and ends. */
  void remove(int member, int viaMember, @Nullable ScheduledKill kill) {
    awaitHealthy();
    long id = id(member);
    boolean isLeader = voters.contains(member) && leader() == member;
    runUnderWrites(
        isLeader ? Kind.REMOVE_LEADER : Kind.REMOVE,
        () -> {
          voters.remove(member); // who is asked whether it is done must be another one
          learners.remove(member);
          retryUntilApplied(
              "removal of m" + member,
              viaMember,
              kill,
              client -> client.memberRemove(id),
              () -> findById(id).isEmpty());
        },
        () -> awaitRestarted(kill));
    awaitRemovedExit(member);
  }

  /**
   * Waits out the health interval, so that a kill hits a change in progress and not a rejection.
   * The probe changes nothing: it passes the health check first, and then fails for its peer URL.
   */
  private void awaitHealthy() {
    URI usedPeerUrl = URI.create(memberList().get(0).getPeerURLs(0));
    Await.until(
        "a healthy cluster",
        TIMEOUT,
        () ->
            !anyClient()
                .memberAdd(usedPeerUrl, true)
                .describe()
                .endsWith(EtcdError.UNHEALTHY.message()));
  }

  private void awaitRemovedExit(int member) {
    MemberProcess process = cluster.member(member);
    assertEquals(0, process.awaitExit(TimeoutScale.scale(TIMEOUT)), process::recentOutput);
    assertTrue(
        process.recentOutput().contains("has been permanently removed from the cluster"),
        process::recentOutput);
  }

  /** Stops a member, has it moved to another port, and starts it there. */
  void changePeerUrl(int member, int viaMember) {
    long id = id(member);
    URI url = URI.create("http://127.0.0.1:" + PortAllocator.allocate());
    cluster.kill(member);
    runUnderWrites(
        Kind.MOVE,
        () ->
            retryUntilApplied(
                "move of m" + member,
                viaMember,
                null,
                client -> client.memberUpdate(id, url),
                () -> findByPeerUrl(url).isPresent()),
        () -> {
          MemberSpec spec = cluster.member(member).spec();
          List<String> flags = new ArrayList<>(spec.flags());
          flags.removeIf(flag -> flag.startsWith("--listen-peer-urls="));
          flags.add("--listen-peer-urls=" + url);
          cluster.member(member).setSpec(spec.withInitialCluster(spec.initialCluster(), flags));
          cluster.member(member).start();
          awaitServing(member);
        });
  }

  /** Kills a member and starts it again, under writes. */
  void killAndRestart(int member) {
    try (KvWorkload load = startWorkload()) {
      load.awaitChanges(CLIENTS, TIMEOUT);
      cluster.kill(member);
      cluster.member(member).start();
      awaitServing(member);
      load.awaitChanges(CLIENTS, TIMEOUT);
      history.addAll(load.stop());
    }
  }

  private interface MembershipCall {
    CallResult<?> send(MemberClient client);
  }

  private void runUnderWrites(Kind kind, Runnable change, Runnable followUp) {
    try (KvWorkload load = startWorkload()) {
      load.awaitChanges(CLIENTS, TIMEOUT);
      long startNanos = System.nanoTime();
      change.run();
      long respondedNanos = System.nanoTime();
      followUp.run();
      timings.add(
          new MembershipChangeTimings.Change(kind, startNanos, respondedNanos, System.nanoTime()));
      load.awaitChanges(CLIENTS, TIMEOUT);
      history.addAll(load.stop());
    }
  }

  private KvWorkload startWorkload() {
    List<MemberClient> clients = voters.stream().map(cluster::client).toList();
    return KvWorkload.start("w" + workloadCount + "-", clients, CLIENTS, KEYS, workloadCount++)
        .withThinkTime(THINK_TIME);
  }

  /** Asks until the table shows what is wanted: an answer may be lost, or be a refusal for now. */
  private void retryUntilApplied(
      String description,
      int viaMember,
      @Nullable ScheduledKill kill,
      MembershipCall membershipCall,
      BooleanSupplier done) {
    CompletableFuture<CallResult<?>> firstAttempt =
        CompletableFuture.supplyAsync(() -> membershipCall.send(cluster.client(viaMember)));
    if (kill != null) {
      LockSupport.parkNanos(kill.delayNanos()); // a fault comes when it likes
      cluster.kill(kill.member());
    }
    String first = firstAttempt.join().describe();
    if (kill != null) {
      cluster.member(kill.member()).start();
    }
    Await.until(
        description + ", first answered " + first,
        TIMEOUT,
        () ->
            done.getAsBoolean()
                || (membershipCall.send(anyClient()).isSuccess() && done.getAsBoolean()));
  }

  private void awaitRestarted(@Nullable ScheduledKill kill) {
    if (kill != null && (voters.contains(kill.member()) || learners.contains(kill.member()))) {
      awaitServing(kill.member());
    }
  }

  /** A client of a voter that answers now. */
  private MemberClient anyClient() {
    return Await.value(
        "a member that answers",
        TIMEOUT,
        () -> {
          for (int voter : voters) {
            MemberClient client = cluster.client(voter);
            client.resetConnectBackoff();
            if (client.withTimeout(Duration.ofSeconds(8)).memberList().isSuccess()) {
              return client;
            }
          }
          return null;
        });
  }

  private List<Member> memberList() {
    return Await.value(
        "the member table",
        TIMEOUT,
        () -> {
          CallResult<MemberListResponse> list = anyClient().memberList();
          return list.isSuccess() ? list.orThrow().getMembersList() : null;
        });
  }

  private Optional<Member> findById(long id) {
    return memberList().stream().filter(m -> m.getID() == id).findFirst();
  }

  private Optional<Member> findByPeerUrl(URI peerUrl) {
    return memberList().stream()
        .filter(m -> m.getPeerURLsList().contains(peerUrl.toString()))
        .findFirst();
  }

  private long id(int member) {
    return Objects.requireNonNull(ids.get(member), () -> "m" + member + " was never added");
  }

  private String initialCluster(int newMember) {
    String name = cluster.member(newMember).spec().name();
    return memberList().stream()
        .map(m -> (m.getName().isEmpty() ? name : m.getName()) + "=" + m.getPeerURLs(0))
        .collect(Collectors.joining(","));
  }

  private void awaitServing(int member) {
    if (voters.contains(member)) {
      cluster.awaitServing(member);
      return;
    }
    cluster.member(member).awaitReadyLine(TIMEOUT);
    MemberClient client = cluster.client(member);
    client.resetConnectBackoff();
    Await.until(
        "a read of learner m" + member, TIMEOUT, () -> client.getSerializable("key0").isSuccess());
  }

  /**
   * What all members hold, which is the same, the member table too; every history fits it.
   *
   * @throws AssertionError if not; learners have to be promoted or removed before
   */
  ReplicaStates.State assertConsistent() {
    assertEquals(Set.of(), learners);
    MemberClient first = cluster.client(voters.iterator().next());
    long revision = first.get("health").orThrow().getHeader().getRevision();
    ReplicaStates.State state = ReplicaStates.state(first, revision);
    List<Member> members = first.memberList().orThrow().getMembersList();
    assertEquals(
        voters.stream().map(this::id).sorted().toList(),
        members.stream().map(Member::getID).sorted().toList());
    for (int voter : voters) {
      assertEquals(state, ReplicaStates.state(cluster.client(voter), revision), () -> "m" + voter);
      Await.until(
          "the member table on m" + voter,
          TIMEOUT,
          () -> cluster.client(voter).memberList().orThrow().getMembersList().equals(members));
    }
    HistoryAssertions.assertHistory(new EventLog(state.events()), history);
    return state;
  }
}
