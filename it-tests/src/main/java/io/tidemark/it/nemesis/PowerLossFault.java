package io.tidemark.it.nemesis;

import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.harness.UnsyncedWrites.Loss;
import java.time.Duration;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/**
 * The power fails at one member, or at all: they are gone, and so is what they had written and not
 * synced. The disk is stuck for a moment before, so that there is something to lose.
 */
final class PowerLossFault implements Fault {
  private static final Duration STUCK = Duration.ofMillis(500);

  private final ProcessCluster cluster;
  private final Set<Integer> victims;
  private final Random random;
  private final Set<String> files = new TreeSet<>();
  private long bytes;
  private long logBytes;
  private boolean allLost = true;

  /** The cluster's members must have switches. */
  PowerLossFault(ProcessCluster cluster, Set<Integer> victims, Random random) {
    this.random = random;
    this.cluster = cluster;
    this.victims = Set.copyOf(victims);
  }

  @Override
  public void inflict() {
    victims.forEach(victim -> cluster.power(victim).stallSyncs());
    LockSupport.parkNanos(STUCK.toNanos());
    for (int victim : victims) {
      Loss loss = cluster.power(victim).off(cluster.member(victim), random);
      bytes += loss.bytes();
      logBytes += loss.logBytes();
      files.addAll(loss.files());
      allLost &= loss.bytes() > 0;
    }
  }

  @Override
  public Set<Integer> victims() {
    return victims;
  }

  @Override
  public boolean unseats() {
    return victims.size() * 2 < cluster.size();
  }

  @Override
  public String proof() {
    return allLost
        ? bytes + " bytes were never synced and are gone, " + logBytes + " of logs: " + files
        : "";
  }

  @Override
  public void heal() {
    victims.forEach(victim -> cluster.member(victim).start());
  }
}
