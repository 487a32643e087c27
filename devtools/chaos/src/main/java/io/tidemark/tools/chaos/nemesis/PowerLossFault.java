package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.UnsyncedWrites.Loss;
import java.time.Duration;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;

/**
 * Simulates a power failure of one or all members, which lose all writes that they had not fsynced.
 * Fsync is stalled briefly beforehand so that there are such writes.
 */
final class PowerLossFault implements Fault {
  private static final Duration FSYNC_STALL = Duration.ofMillis(500);

  private final ProcessCluster cluster;
  private final Set<Integer> targets;
  private final Random random;
  private final Set<String> files = new TreeSet<>();
  private long lostBytes;
  private long lostLogBytes;
  private long lostEntries;
  private boolean allTargetsLostData = true;

  /** Requires a cluster with power loss simulation. */
  PowerLossFault(ProcessCluster cluster, Set<Integer> targets, Random random) {
    this.random = random;
    this.cluster = cluster;
    this.targets = Set.copyOf(targets);
  }

  @Override
  public void inject() {
    targets.forEach(target -> cluster.powerLossSimulator(target).stallFsyncs());
    LockSupport.parkNanos(FSYNC_STALL.toNanos());
    for (int target : targets) {
      Loss loss = cluster.powerLossSimulator(target).powerOff(cluster.member(target), random);
      lostBytes += loss.bytes();
      lostLogBytes += loss.logBytes();
      files.addAll(loss.files());
      lostEntries += loss.entries().size();
      allTargetsLostData &= loss.bytes() > 0 || !loss.entries().isEmpty();
    }
  }

  @Override
  public Set<Integer> targets() {
    return targets;
  }

  @Override
  public boolean forcesElection() {
    return targets.size() * 2 < cluster.size();
  }

  @Override
  public String evidence() {
    return allTargetsLostData
        ? lostBytes
            + " unsynced bytes lost, "
            + lostLogBytes
            + " of them in the Raft log: "
            + files
            + "; "
            + lostEntries
            + " changes of directory entries lost"
        : "";
  }

  @Override
  public void heal() {
    targets.forEach(target -> cluster.member(target).start());
  }
}
