package io.tidemark.it.nemesis;

import io.tidemark.it.harness.MemberClock;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.TimeoutScale;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/** A member's wall clock jumps by minutes, ahead or back, and returns. The member goes on. */
final class ClockJumpFault implements Fault {
  private static final int MIN_JUMP_SECONDS = 60;
  private static final int MAX_JUMP_SECONDS = 600;

  /** How far a line that the member prints may be from what its clock should say. */
  private static final Duration TOLERANCE = Duration.ofSeconds(5);

  private static final Duration OBSERVE_TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(10));

  private final ProcessCluster cluster;
  private final int target;
  private final Duration jump;

  /** The cluster's members must have clocks of their own. */
  ClockJumpFault(ProcessCluster cluster, int target, Random random) {
    this.cluster = cluster;
    this.target = target;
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
  public Set<Integer> targets() {
    return Set.of(target);
  }

  @Override
  public boolean forcesElection() {
    return false;
  }

  @Override
  public String evidence() {
    return awaitClockOffset(jump)
        ? String.format(Locale.ROOT, "its lines are %+d s off", jump.toSeconds())
        : "";
  }

  /** Whether what the member prints is so far from the machine's time, or soon will be. */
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
    return awaitClockOffset(Duration.ZERO) ? evidence + ", and right again" : "";
  }
}
