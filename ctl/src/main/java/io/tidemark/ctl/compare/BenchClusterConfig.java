package io.tidemark.ctl.compare;

import java.util.List;

/**
 * What the clusters of both contenders have in common.
 *
 * @param members of each cluster, at least 1
 * @param flags for every member
 * @param secured under TLS with certificates that the members make themselves
 */
record BenchClusterConfig(int members, List<String> flags, boolean secured) {
  BenchClusterConfig {
    flags = List.copyOf(flags);
  }
}
