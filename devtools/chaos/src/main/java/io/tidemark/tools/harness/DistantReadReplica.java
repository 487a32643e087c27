package io.tidemark.tools.harness;

import io.tidemark.tools.process.MemberSpec;
import java.time.Duration;

/**
 * Makes the last member of a {@link ProcessCluster} a read replica in a distant site. The cluster
 * needs {@link ClusterSpec#withPeerProxies}.
 */
public final class DistantReadReplica {
  private static final Duration ROUND_TRIP = Duration.ofMillis(80);
  private static final double LOSS = 0.01;

  private DistantReadReplica() {}

  /**
   * Adjusts a member's spec, so that the others bootstrap without the last, which then joins them.
   */
  public static MemberSpec adjust(MemberSpec member) {
    String all = member.initialCluster();
    int last = all.lastIndexOf(',');
    MemberSpec spec =
        member.withInitialCluster(all.substring(0, last), member.flags()).withFlags("--autopilot");
    return all.startsWith(member.name() + "=", last + 1) ? spec.withFlags("--read-replica") : spec;
  }

  /** Gives the replica's peer links a round-trip time of 80 ms and 1 % packet loss. */
  public static void setDistance(ProcessCluster cluster, long seed) {
    cluster.links().setDistance(cluster.size() - 1, ROUND_TRIP, LOSS, seed);
  }
}
