package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.MemberClock;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/**
 * Moves a member's wall clock forward or back by several minutes, then resets it. The member must
 * keep running.
 */
final class ClockJumpFault extends MemberFault {
  private static final int MIN_JUMP_SECONDS = 60;
  private static final int MAX_JUMP_SECONDS = 600;

  /** The allowed difference between the observed and the expected clock offset. */
  private static final Duration TOLERANCE = Duration.ofSeconds(5);

  private static final Duration OBSERVE_TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(10));

  private final Duration jump;

  /**
   * Requires a cluster started with {@code ClusterSpec.withFakeClocks}, which makes the members'
   * wall clocks adjustable.
   */
  ClockJumpFault(ProcessCluster cluster, int target, Random random) {
    super(cluster, target, /* forcesElection= */ false);
    int seconds = MIN_JUMP_SECONDS + random.nextInt(MAX_JUMP_SECONDS - MIN_JUMP_SECONDS);
    this.jump = Duration.ofSeconds(random.nextBoolean() ? seconds : -seconds);
  }

  private MemberClock clock() {
    return cluster.clock(target);
  }

  @Override
  public void inject() {
    clock().setOffset(jump);
  }

  @Override
  public String evidence() {
    return awaitClockOffset(jump)
        ? String.format(Locale.ROOT, "log timestamps skewed by %+d s", jump.toSeconds())
        : "";
  }

  /** Waits until the member's log timestamps show the given offset. Returns false on timeout. */
  private boolean awaitClockOffset(Duration offset) {
    long deadline = System.nanoTime() + OBSERVE_TIMEOUT.toNanos();
    while (System.nanoTime() < deadline) {
      Optional<Duration> observed = clock().observedOffset(cluster.member(target));
      if (observed.isPresent() && observed.get().minus(offset).abs().compareTo(TOLERANCE) < 0) {
        return true;
      }
      LockSupport.parkNanos(100_000_000);
    }
    return false;
  }

  @Override
  public void heal() {
    clock().setOffset(Duration.ZERO);
  }

  @Override
  public String evidenceAfterRecovery(String evidence) {
    return awaitClockOffset(Duration.ZERO) ? evidence + ", then restored" : "";
  }
}
