package io.tidemark.it.operations;

import static io.tidemark.tools.process.MemberProcess.REMOVED_LINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberAddResponse;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.checker.EventLog;
import io.tidemark.it.operations.MembershipChangeTimings.Kind;
import io.tidemark.it.support.HistoryAssertions;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.TimeoutScale;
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
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applies membership changes one at a time under a write workload, and tracks the expected
 * membership. A member may be killed while a change is in flight; it is restarted before the change
 * is retried. Not thread-safe.
 */
final class MembershipChangeDriver {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final int CLIENTS = 4;
  private static final int KEYS = 5;

  /**
   * Limits the workload to about 400 writes per second. On two cores, a new member cannot catch up
   * with a single-member cluster that writes at full speed.
   */
  private static final Duration THINK_TIME = Duration.ofMillis(10);

  private final ProcessCluster cluster;
  private final Set<Integer> voters = new TreeSet<>();
  private final Set<Integer> learners = new TreeSet<>();
  private final Map<Integer, Long> ids = new HashMap<>();
  private final List<KvOperation> history = new ArrayList<>();
  private final MembershipChangeTimings timings = new MembershipChangeTimings();
  private int workloadCount;

  /** The value of {@code --initial-cluster} for the member that was added last. */
  private String initialCluster = "";

  MembershipChangeDriver(ProcessCluster cluster) {
    this.cluster = cluster;
    for (int i = 0; i < cluster.size(); i++) {
      voters.add(i);
      ids.put(i, cluster.client(i).status().orThrow().getHeader().getMemberId());
    }
  }

  /**
   * A member to kill during a membership change.
   *
   * @param member the index of the member
   * @param delayNanos the delay between sending the request and the kill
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

  /** Adds and starts a member, and returns its index. */
  int add(boolean learner, int viaMember, @Nullable ScheduledKill kill) {
    awaitHealthy();
    int newMember = cluster.allocateMember();
    Kind kind = learner ? Kind.ADD_LEARNER : Kind.ADD_VOTER;
    runUnderWrites(
        kind,
        () -> requestAdd(kind, newMember, viaMember, kill),
        () -> {
          join(newMember, learner);
          awaitRestarted(kill);
        });
    return newMember;
  }

  /**
   * Takes the member list from the response, as etcdctl does. A cluster that grows from one voter
   * to two has no quorum for a linearizable list until the new member runs.
   */
  private void requestAdd(Kind kind, int newMember, int viaMember, @Nullable ScheduledKill kill) {
    URI url = cluster.member(newMember).spec().peerUrl();
    boolean learner = kind == Kind.ADD_LEARNER;
    AtomicReference<@Nullable List<Member>> acknowledged = new AtomicReference<>();
    retryUntilApplied(
        kind + " of m" + newMember,
        viaMember,
        kill,
        client -> {
          CallResult<MemberAddResponse> result = client.memberAdd(url, learner);
          if (result.isSuccess()) {
            acknowledged.set(result.orThrow().getMembersList());
          }
          return result;
        },
        () -> acknowledged.get() != null || findByPeerUrl(memberList(), url).isPresent());
    List<Member> members = Objects.requireNonNullElseGet(acknowledged.get(), this::memberList);
    Member added = findByPeerUrl(members, url).orElseThrow();
    assertEquals(learner, added.getIsLearner());
    ids.put(newMember, added.getID());
    initialCluster = initialCluster(members, newMember);
  }

  /** Starts the member that was added last, and checks that a linearizable list has it. */
  private void join(int newMember, boolean learner) {
    cluster.join(newMember, initialCluster);
    (learner ? learners : voters).add(newMember);
    awaitServing(newMember);
    URI url = cluster.member(newMember).spec().peerUrl();
    Member listed = findByPeerUrl(memberList(), url).orElseThrow();
    assertEquals(id(newMember), listed.getID());
    assertEquals(learner, listed.getIsLearner());
  }

  /**
   * Kills a member and replaces it with a new one. Then restarts the old member, which must detect
   * its removal and exit.
   */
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
        () -> join(newMember, false));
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

  /** Removes a member, and waits for it to log its removal and exit. */
  void remove(int member, int viaMember, @Nullable ScheduledKill kill) {
    awaitHealthy();
    long id = id(member);
    boolean isLeader = voters.contains(member) && leader() == member;
    runUnderWrites(
        isLeader ? Kind.REMOVE_LEADER : Kind.REMOVE,
        () -> {
          // Drop the member first, so that the completion check queries a different one.
          voters.remove(member);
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
   * Waits until the health interval has passed, so that a kill interrupts a real change rather than
   * a rejected request. The probe has no effect: once it passes the health check, it is rejected
   * for its duplicate peer URL.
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
    assertTrue(process.recentOutput().contains(REMOVED_LINE), process::recentOutput);
  }

  /** Kills a member, updates its peer URL to a new port, and restarts it on that port. */
  void changePeerUrl(int member, int viaMember) {
    long id = id(member);
    URI url = URI.create("http://127.0.0.1:" + PortAllocator.allocate());
    cluster.kill(member);
    runUnderWrites(
        Kind.MOVE,
        () ->
            retryUntilApplied(
                "peer URL update of m" + member,
                viaMember,
                null,
                client -> client.memberUpdate(id, url),
                () -> findByPeerUrl(memberList(), url).isPresent()),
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

  /** Kills and restarts a member under a write workload. */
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

  /**
   * Retries the call until the member list reflects the change, because a response may be lost or a
   * rejection may be transient.
   */
  private void retryUntilApplied(
      String description,
      int viaMember,
      @Nullable ScheduledKill kill,
      MembershipCall membershipCall,
      BooleanSupplier done) {
    CompletableFuture<CallResult<?>> firstAttempt =
        CompletableFuture.supplyAsync(() -> membershipCall.send(cluster.client(viaMember)));
    if (kill != null) {
      // The delay varies the point at which the kill interrupts the change.
      LockSupport.parkNanos(kill.delayNanos());
      cluster.kill(kill.member());
    }
    String first = firstAttempt.join().describe();
    if (kill != null) {
      cluster.member(kill.member()).start();
    }
    Await.until(
        description + "; the first attempt returned " + first,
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

  /** Returns the client of a voter that is currently responsive. */
  private MemberClient anyClient() {
    return Await.value(
        "a responsive member",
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
        "the member list",
        TIMEOUT,
        () -> {
          CallResult<MemberListResponse> list = anyClient().memberList();
          return list.isSuccess() ? list.orThrow().getMembersList() : null;
        });
  }

  private Optional<Member> findById(long id) {
    return memberList().stream().filter(m -> m.getID() == id).findFirst();
  }

  private static Optional<Member> findByPeerUrl(List<Member> members, URI peerUrl) {
    return members.stream()
        .filter(m -> m.getPeerURLsList().contains(peerUrl.toString()))
        .findFirst();
  }

  private long id(int member) {
    return Objects.requireNonNull(ids.get(member), () -> "m" + member + " was never added");
  }

  private String initialCluster(List<Member> members, int newMember) {
    String name = cluster.member(newMember).spec().name();
    return members.stream()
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
        "a serializable read on learner m" + member,
        TIMEOUT,
        () -> client.getSerializable("key0").isSuccess());
  }

  /**
   * Asserts that all members have the same data and member list, and that the recorded client
   * operations are consistent with the store's watch events. All learners must have been promoted
   * or removed.
   *
   * @return the state that the members share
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
          "the member list on m" + voter,
          TIMEOUT,
          () -> cluster.client(voter).memberList().orThrow().getMembersList().equals(members));
    }
    HistoryAssertions.assertHistory(new EventLog(state.events()), history);
    return state;
  }
}
