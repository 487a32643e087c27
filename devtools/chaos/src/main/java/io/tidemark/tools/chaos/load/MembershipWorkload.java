package io.tidemark.tools.chaos.load;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.Workload;
import io.tidemark.tools.process.Await;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A client that adds a learner every few seconds, lists the members, and removes the learner again.
 * Each request goes to a random member. The learner process is never started.
 */
public final class MembershipWorkload extends Workload<MemberChangeRecord> {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(60);

  private final List<MemberClient> members;
  private final URI learnerUrl;

  /**
   * Held while a learner is added and removed again, so that {@link #runWithStableMembership} can
   * suspend membership changes by taking it.
   */
  private final ReentrantLock membershipLock = new ReentrantLock();

  /**
   * Starts the client.
   *
   * @param learnerUrl an unused peer URL for the learner
   */
  public MembershipWorkload(List<MemberClient> members, URI learnerUrl, long seed) {
    this.members = members.stream().map(client -> client.withTimeout(REQUEST_TIMEOUT)).toList();
    this.learnerUrl = learnerUrl;
    start("it-membership-", 1, seed, this::addAndRemoveLearner);
  }

  private void addAndRemoveLearner(int worker, Random random) {
    sleep(Duration.ofMillis(3_000 + random.nextInt(3_000)));
    membershipLock.lock();
    try {
      // An earlier failed or timed-out request may have left a learner behind.
      OptionalLong existing = findLearner(random, OptionalLong.empty());
      long learner = existing.isPresent() ? existing.getAsLong() : add(random);
      if (learner != 0) {
        var unused = findLearner(random, OptionalLong.of(learner));
        sleep(Duration.ofMillis(random.nextInt(500)));
        remove(random, learner);
      }
    } finally {
      membershipLock.unlock();
    }
  }

  /** Adds a learner and returns its ID, or 0 if the request failed or its outcome is unknown. */
  private long add(Random random) {
    int memberIndex = random.nextInt(members.size());
    var added =
        callAndRecord(
            MemberChangeRecord.ADD, memberIndex, 0, client -> client.memberAdd(learnerUrl, true));
    return added.isSuccess() ? added.orThrow().getMember().getID() : 0;
  }

  private void remove(Random random, long learner) {
    int memberIndex = random.nextInt(members.size());
    var unused =
        callAndRecord(
            MemberChangeRecord.REMOVE,
            memberIndex,
            learner,
            client -> client.memberRemove(learner));
  }

  private <T> CallResult<T> callAndRecord(
      String kind, int memberIndex, long learner, Function<MemberClient, CallResult<T>> call) {
    MemberClient client = members.get(memberIndex);
    client.resetConnectBackoff();
    long startNanos = System.nanoTime();
    CallResult<T> callResult = call.apply(client);
    String outcome = callResult.isSuccess() ? MemberChangeRecord.DONE : callResult.describe();
    records.add(
        new MemberChangeRecord(kind, memberIndex, learner, outcome, startNanos, System.nanoTime()));
    return callResult;
  }

  /**
   * Returns the learner's ID from a linearizable member list, or empty if there is no learner or
   * the request fails.
   *
   * @param expected the ID of an acknowledged learner that must be in the list, if any
   */
  private OptionalLong findLearner(Random random, OptionalLong expected) {
    int memberIndex = random.nextInt(members.size());
    MemberClient client = members.get(memberIndex);
    client.resetConnectBackoff();
    long startNanos = System.nanoTime();
    var list = client.memberList();
    OptionalLong found =
        !list.isSuccess()
            ? OptionalLong.empty()
            : list.orThrow().getMembersList().stream()
                .filter(this::isOwnLearner)
                .mapToLong(Member::getID)
                .findFirst();
    if (expected.isPresent()) {
      String outcome = list.describe();
      if (list.isSuccess()) {
        outcome = found.equals(expected) ? MemberChangeRecord.DONE : MemberChangeRecord.WRONG;
      }
      records.add(
          new MemberChangeRecord(
              MemberChangeRecord.LIST,
              memberIndex,
              expected.getAsLong(),
              outcome,
              startNanos,
              System.nanoTime()));
    }
    return found;
  }

  private boolean isOwnLearner(Member member) {
    return member.getPeerURLsList().contains(learnerUrl.toString());
  }

  /**
   * Removes the learner, if any, then runs {@code action} with membership changes suspended.
   * Blocks.
   */
  public <T> T runWithStableMembership(Supplier<T> action) {
    membershipLock.lock();
    try {
      removeLeftoverLearners();
      return action.get();
    } finally {
      membershipLock.unlock();
    }
  }

  private void removeLeftoverLearners() {
    Random random = new Random(0);
    Await.until(
        "the removal of the learner",
        CLEANUP_TIMEOUT,
        () -> {
          var list = members.get(random.nextInt(members.size())).memberList();
          if (!list.isSuccess()) {
            return false;
          }
          List<Member> learners =
              list.orThrow().getMembersList().stream().filter(this::isOwnLearner).toList();
          learners.forEach(learner -> remove(random, learner.getID()));
          return learners.isEmpty();
        });
  }

  /** Stops the client, removes any remaining learner, and returns all recorded operations. */
  @Override
  public List<MemberChangeRecord> stop() {
    var unused = super.stop();
    removeLeftoverLearners();
    return List.copyOf(records);
  }
}
