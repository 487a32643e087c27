package io.tidemark.tools.chaos.load;

import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/**
 * Polls the {@code Status} of every member a few times per second and records the leader that each
 * reports.
 */
public final class LeaderPoller extends Workload<LeaderPoller.Sample> {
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

  private final List<MemberClient> members;

  /** Starts one polling thread per member. */
  public LeaderPoller(List<MemberClient> members) {
    this.members = members.stream().map(client -> client.withTimeout(REQUEST_TIMEOUT)).toList();
    start("it-leader-watch-", members.size(), 0, this::poll);
  }

  private void poll(int member, Random random) {
    var result = members.get(member).status();
    if (result.isSuccess()) {
      StatusResponse status = result.orThrow();
      records.add(
          new Sample(
              System.nanoTime(),
              member,
              status.getHeader().getMemberId(),
              status.getLeader(),
              status.getRaftTerm()));
    }
    sleep(POLL_INTERVAL);
  }
}
