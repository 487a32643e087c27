package io.tidemark.it.load;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.it.client.CallResult;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.process.Await;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * One client that adds a learner every few seconds, which never starts, lists the members, and
 * removes it again, each through any member.
 */
public final class MembershipWorkload implements AutoCloseable {
  private static final Duration ONE_ANSWER = Duration.ofSeconds(5);
  private static final Duration TIDY = Duration.ofSeconds(60);

  private final Queue<MemberChangeRecord> tries = new ConcurrentLinkedQueue<>();
  private final List<MemberClient> members;
  private final URI learnerUrl;

  /** Held for a turn, and by whoever wants the table to stay as it is. */
  private final ReentrantLock table = new ReentrantLock();

  private final WorkerPool crowd;

  /**
   * Starts it.
   *
   * @param learnerUrl where nobody listens
   */
  public MembershipWorkload(List<MemberClient> members, URI learnerUrl, long seed) {
    this.members = members.stream().map(client -> client.patient(ONE_ANSWER)).toList();
    this.learnerUrl = learnerUrl;
    this.crowd = new WorkerPool("it-membership-", 1, seed, this::comeAndGo);
    crowd.start();
  }

  private void comeAndGo(int who, Random random) {
    crowd.pause(Duration.ofMillis(3_000 + random.nextInt(3_000)));
    table.lock();
    try {
      // One that is there already stayed behind when a call wasn't answered.
      OptionalLong known = learner(random, OptionalLong.empty());
      long learner = known.isPresent() ? known.getAsLong() : add(random);
      if (learner != 0) {
        var unused = learner(random, OptionalLong.of(learner));
        crowd.pause(Duration.ofMillis(random.nextInt(500)));
        remove(random, learner);
      }
    } finally {
      table.unlock();
    }
  }

  /** The new learner's id; 0 if it isn't known to be there. */
  private long add(Random random) {
    int through = random.nextInt(members.size());
    var added =
        tried(MemberChangeRecord.ADD, through, 0, client -> client.memberAdd(learnerUrl, true));
    return added.answered() ? added.answer().getMember().getID() : 0;
  }

  private void remove(Random random, long learner) {
    int through = random.nextInt(members.size());
    var unused =
        tried(MemberChangeRecord.REMOVE, through, learner, client -> client.memberRemove(learner));
  }

  private <T> CallResult<T> tried(
      String what, int through, long learner, Function<MemberClient, CallResult<T>> call) {
    MemberClient client = members.get(through);
    client.redial();
    long began = System.nanoTime();
    CallResult<T> attempt = call.apply(client);
    String outcome = attempt.answered() ? MemberChangeRecord.DONE : attempt.outcome();
    tries.add(new MemberChangeRecord(what, through, learner, outcome, began, System.nanoTime()));
    return attempt;
  }

  /**
   * The learner in a linearizable list; empty if there is none, or no answer.
   *
   * @param expected was acknowledged, and must be in the list
   */
  private OptionalLong learner(Random random, OptionalLong expected) {
    int through = random.nextInt(members.size());
    MemberClient client = members.get(through);
    client.redial();
    long began = System.nanoTime();
    var list = client.memberList();
    OptionalLong found =
        !list.answered()
            ? OptionalLong.empty()
            : list.answer().getMembersList().stream()
                .filter(member -> member.getPeerURLsList().contains(learnerUrl.toString()))
                .mapToLong(Member::getID)
                .findFirst();
    if (expected.isPresent()) {
      String outcome = list.outcome();
      if (list.answered()) {
        outcome = found.equals(expected) ? MemberChangeRecord.DONE : MemberChangeRecord.WRONG;
      }
      tries.add(
          new MemberChangeRecord(
              MemberChangeRecord.LIST,
              through,
              expected.getAsLong(),
              outcome,
              began,
              System.nanoTime()));
    }
    return found;
  }

  /** Runs something while the members stay as they are, without a learner. Blocks. */
  public <T> T meanwhile(Supplier<T> what) {
    table.lock();
    try {
      tidy();
      return what.get();
    } finally {
      table.unlock();
    }
  }

  /** Removes what stayed behind. */
  private void tidy() {
    Random random = new Random(0);
    Await.until(
        "the members without a learner",
        TIDY,
        () -> {
          var list = members.get(random.nextInt(members.size())).memberList();
          if (!list.answered()) {
            return false;
          }
          List<Member> learners =
              list.answer().getMembersList().stream().filter(Member::getIsLearner).toList();
          learners.forEach(learner -> remove(random, learner.getID()));
          return learners.isEmpty();
        });
  }

  /** Stops it, removes what stayed behind, and tells of all tries. */
  public List<MemberChangeRecord> stop() {
    crowd.stop();
    tidy();
    return List.copyOf(tries);
  }

  @Override
  public void close() {
    crowd.close();
  }
}
