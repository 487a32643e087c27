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
  private static final int SECONDS_MIN = 60;
  private static final int SECONDS_MAX = 600;

  /** How far a line that the member prints may be from what its clock should say. */
  private static final Duration NEAR = Duration.ofSeconds(5);

  private static final Duration SHOWS = TimeoutScale.stretch(Duration.ofSeconds(10));

  private final ProcessCluster cluster;
  private final int victim;
  private final Duration jump;

  /** The cluster's members must have clocks of their own. */
  ClockJumpFault(ProcessCluster cluster, int victim, Random random) {
    this.cluster = cluster;
    this.victim = victim;
    int seconds = SECONDS_MIN + random.nextInt(SECONDS_MAX - SECONDS_MIN);
    this.jump = Duration.ofSeconds(random.nextBoolean() ? seconds : -seconds);
  }

  private MemberClock clock() {
    return cluster.clock(victim);
  }

  @Override
  public void inflict() {
    clock().shift(jump);
  }

  @Override
  public Set<Integer> victims() {
    return Set.of(victim);
  }

  @Override
  public boolean unseats() {
    return false;
  }

  @Override
  public String proof() {
    return says(jump)
        ? String.format(Locale.ROOT, "its lines are %+d s off", jump.toSeconds())
        : "";
  }

  /** Whether what the member prints is so far from the machine's time, or soon will be. */
  private boolean says(Duration difference) {
    long deadline = System.nanoTime() + SHOWS.toNanos();
    while (System.nanoTime() < deadline) {
      Optional<Duration> seen = clock().seen(cluster.member(victim));
      if (seen.isPresent() && seen.get().minus(difference).abs().compareTo(NEAR) < 0) {
        return true;
      }
      LockSupport.parkNanos(100_000_000);
    }
    return false;
  }

  @Override
  public void heal() {
    clock().shift(Duration.ZERO);
  }

  @Override
  public String confirm(String proof) {
    return says(Duration.ZERO) ? proof + ", and right again" : "";
  }
}
