package io.tidemark.tools.chaos.load;

import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.tools.client.MemberClient;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Polls the {@code Status} of every member a few times per second and records the leader that each
 * reports.
 */
public final class LeaderPoller implements AutoCloseable {
  private static final Duration REQUEST_TIMEOUT = Duration.ofMillis(500);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /**
   * One member's view of the leader.
   *
   * @param member the index of the polled member
   * @param leader the leader's ID as reported by the member, or 0 if it has no leader
   * @param memberId the ID of the polled member
   */
  public record Sample(long nanos, int member, long memberId, long leader, long term) {}

  private final Queue<Sample> samples = new ConcurrentLinkedQueue<>();
  private final List<MemberClient> members;
  private final WorkerPool workers;

  /** Starts one polling thread per member. */
  public LeaderPoller(List<MemberClient> members) {
    this.members = members.stream().map(client -> client.withTimeout(REQUEST_TIMEOUT)).toList();
    this.workers = new WorkerPool("it-leader-watch-", members.size(), 0, this::poll);
    workers.start();
  }

  private void poll(int member, Random random) {
    var result = members.get(member).status();
    if (result.isSuccess()) {
      StatusResponse status = result.orThrow();
      samples.add(
          new Sample(
              System.nanoTime(),
              member,
              status.getHeader().getMemberId(),
              status.getLeader(),
              status.getRaftTerm()));
    }
    workers.sleep(POLL_INTERVAL);
  }

  /** Stops polling and returns all samples. */
  public List<Sample> stop() {
    workers.stop();
    return List.copyOf(samples);
  }

  @Override
  public void close() {
    workers.close();
  }
}
