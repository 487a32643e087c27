package io.tidemark.testkit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.member.RaftMember;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import io.tidemark.testkit.network.RelayNetwork;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Relates the members that the test kit runs to the cluster's replicated member list, which a
 * client may change too. Changes are proposed inside a member, so they need no credentials.
 * Thread-safe.
 */
final class Membership {
  private final RelayNetwork network;
  private final Duration timeout;

  /** In index order, including removed members. */
  private final List<TidemarkMember> members = new CopyOnWriteArrayList<>();

  /** The newest member list of any member so far. Empty until a member has been ready. */
  @GuardedBy("this")
  private List<Member> memberList = List.of();

  @GuardedBy("this")
  private long memberListIndex;

  Membership(RelayNetwork network, Duration timeout) {
    this.network = network;
    this.timeout = timeout;
  }

  void register(TidemarkMember member) {
    members.add(member);
  }

  List<TidemarkMember> all() {
    return List.copyOf(members);
  }

  List<TidemarkMember> current() {
    return members.stream().filter(member -> !member.isRemoved()).toList();
  }

  /** Returns the newest member list, and keeps it for the time when no member is running. */
  synchronized List<Member> refresh() {
    if (members.stream().noneMatch(TidemarkMember::isRunning)) {
      memberListIndex = 0; // the test may replace the data directories
    }
    for (TidemarkMember member : members) {
      RaftMember raft = member.servingRaft().orElse(null);
      long index = raft == null ? -1 : raft.statusReporter().status().appliedIndex();
      if (raft != null && index >= memberListIndex) {
        memberListIndex = index;
        memberList = raft.admin().members();
      }
    }
    return memberList;
  }

  private static boolean describes(Member entry, TidemarkMember member) {
    return entry.getPeerURLsList().contains(member.peerEndpoint().toString())
        || entry.getName().equals(member.name());
  }

  private Optional<Member> entryOf(TidemarkMember member) {
    return refresh().stream().filter(entry -> describes(entry, member)).findAny();
  }

  /** Returns whether a member is in the member list, as far as that is known. */
  boolean isListed(TidemarkMember member) {
    return refresh().isEmpty()
        ? member.isInitial() || Files.exists(member.dataDirectory())
        : entryOf(member).isPresent();
  }

  /** Returns the value of {@code --initial-cluster} for a member. */
  String initialCluster(TidemarkMember member) {
    Stream<String> urls;
    if (member.isInitial() || refresh().isEmpty()) {
      urls =
          members.stream()
              .filter(other -> other.isInitial() || other.equals(member))
              .map(other -> other.name() + "=" + other.peerEndpoint());
    } else {
      urls =
          refresh().stream()
              .flatMap(entry -> {
                String name =
                    describes(entry, member) ? member.name() : Long.toHexString(entry.getID());
                return entry.getPeerURLsList().stream().map(url -> name + "=" + url);
              });
    }
    return urls.collect(Collectors.joining(","));
  }

  /** Returns whether a member is running, and connected to a majority of the voters. */
  boolean hasQuorum(TidemarkMember member) {
    return hasQuorumWithout(member, null);
  }

  private boolean hasQuorumWithout(TidemarkMember member, @Nullable TidemarkMember excluded) {
    Predicate<TidemarkMember> reachable =
        other -> other.isRunning() && network.areConnected(member.index(), other.index());
    List<Member> list = refresh();
    List<Boolean> voters =
        list.isEmpty()
            ? current().stream().filter(this::isListed).map(reachable::test).toList()
            : list.stream()
                .filter(entry ->
                    !entry.getIsLearner() && (excluded == null || !describes(entry, excluded)))
                .map(entry ->
                    members.stream().anyMatch(reachable.and(other -> describes(entry, other))))
                .toList();
    return member.isRunning() && Collections.frequency(voters, true) > voters.size() / 2;
  }

  /** Returns a serving voter that has a quorum, with and without the given member. */
  Optional<TidemarkMember> proposer(@Nullable TidemarkMember leaving) {
    return members.stream()
        .filter(member ->
            !member.equals(leaving) && hasQuorum(member) && hasQuorumWithout(member, leaving))
        .filter(member -> entryOf(member).filter(entry -> !entry.getIsLearner()).isPresent())
        .findFirst();
  }

  /** Throws unless a membership change can be committed, and leaves a quorum. */
  void requireQuorum(String action, @Nullable TidemarkMember leaving) {
    awaitReady();
    if (proposer(leaving).isEmpty()) {
      throw new IllegalStateException(
          "cannot "
              + action
              + ": a majority of the members must be running and connected, before and after the change");
    }
  }

  /** Waits until each member that has a quorum is ready. No other member can become ready. */
  void awaitReady() {
    for (TidemarkMember member : members) {
      if (!Polling.until(timeout, () -> !member.isStarting() || !hasQuorum(member))) {
        throw new IllegalStateException(member + " did not become ready within " + timeout);
      }
    }
  }

  /**
   * Adds and starts a member. It is a learner until it has caught up, so the cluster stays
   * available.
   */
  void add(TidemarkMember member) {
    long id = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    Member learner =
        Member.newBuilder()
            .setID(id)
            .addPeerURLs(member.peerEndpoint().toString())
            .setIsLearner(true)
            .build();
    commit(
        "add " + member,
        MemberChanges.add(learner, false, Integer.MAX_VALUE),
        null,
        () -> isListed(member));
    member.start();
    commit(
        "promote " + member,
        MemberChanges.promote(id, false),
        null,
        () -> entryOf(member).filter(Member::getIsLearner).isEmpty());
  }

  /** Removes a member from the member list, if it is in it. */
  void remove(TidemarkMember member) {
    if (isListed(member)) {
      requireQuorum("remove " + member, member);
      entryOf(member)
          .ifPresent(entry ->
              commit(
                  "remove " + member,
                  MemberChanges.remove(entry.getID(), false),
                  member,
                  () -> !isListed(member)));
    }
  }

  private static Optional<EtcdError> proposeAsRoot(RaftMember raft, Command change) {
    AuthInfo root = new AuthInfo(AuthState.ROOT, raft.store().authStore().state().revision());
    Command command = change.withUser(root);
    return raft.proposals().propose(command).join().failure();
  }

  /** Proposes a change until it is applied, because an election can make any one attempt fail. */
  private void commit(
      String action, Command change, @Nullable TidemarkMember leaving, BooleanSupplier applied) {
    AtomicReference<EtcdError> lastError = new AtomicReference<>(EtcdError.NO_LEADER);
    Predicate<RaftMember> attempt =
        raft -> {
          if (!applied.getAsBoolean()) {
            proposeAsRoot(raft, change).ifPresent(lastError::set);
          }
          return applied.getAsBoolean();
        };
    if (Polling.await(
            timeout, () -> proposer(leaving).flatMap(TidemarkMember::servingRaft).filter(attempt))
        .isEmpty()) {
      throw new IllegalStateException(
          "failed to " + action + " within " + timeout + ": " + lastError.get());
    }
    // A client may ask any member for the list.
    for (TidemarkMember member : members) {
      if (isListed(member) && hasQuorum(member)) {
        member.servingRaft().ifPresent(raft -> raft.reads().readBarrier().join());
      }
    }
  }
}
