package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.ProcessCluster;
import java.util.Set;

/**
 * Kills a member, deletes its data, and starts it again with the flags of its first start. The
 * members must run with {@code --autopilot}.
 */
final class DiskWipeFault implements Fault {
  private final ProcessCluster cluster;
  private final int target;
  private long oldId;

  DiskWipeFault(ProcessCluster cluster, int target) {
    this.cluster = cluster;
    this.target = target;
  }

  @Override
  public void inject() {
    oldId = memberId();
    cluster.kill(target);
    cluster.eraseData(target);
  }

  @Override
  public Set<Integer> targets() {
    return Set.of(target);
  }

  @Override
  public boolean forcesElection() {
    return true;
  }

  @Override
  public String evidence() {
    return "member " + Long.toHexString(oldId) + " lost its data";
  }

  @Override
  public void heal() {
    cluster.member(target).start();
  }

  @Override
  public String evidenceAfterRecovery(String evidence) {
    long newId = memberId();
    return newId == oldId ? "" : evidence + " and rejoined as " + Long.toHexString(newId);
  }

  private long memberId() {
    return cluster.client(target).status().orThrow().getHeader().getMemberId();
  }
}
