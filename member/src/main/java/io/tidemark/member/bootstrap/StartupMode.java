package io.tidemark.member.bootstrap;

/** How a member with an empty data directory finds its cluster, according to the flags. */
public enum StartupMode {
  /** A new cluster of the members in {@code --initial-cluster}. */
  STATIC,
  /** A new cluster from a discovery service, which is not contacted at a restart. */
  DISCOVERY,
  /** An existing cluster, through the members in {@code --initial-cluster}. */
  JOIN,
  /** Like {@link #JOIN}, as a read replica. Only with {@code --autopilot}. */
  JOIN_AS_READ_REPLICA;

  /** Returns whether the member may not bootstrap a cluster. */
  public boolean joins() {
    return this == JOIN || this == JOIN_AS_READ_REPLICA;
  }
}
