package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.ProcessCluster;

/**
 * Kills a member, deletes its data, and starts it again with the flags of its first start. The
 * members must run with {@code --autopilot}.
 */
final class DiskWipeFault extends MemberFault {
  private long oldId;

  DiskWipeFault(ProcessCluster cluster, int target) {
    super(cluster, target, /* forcesElection= */ true);
  }

  @Override
  public void inject() {
    oldId = memberId();
    cluster.kill(target);
    cluster.eraseData(target);
  }

  @Override
  public String evidence() {
    return "member " + Long.toHexString(oldId) + " lost its data";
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
