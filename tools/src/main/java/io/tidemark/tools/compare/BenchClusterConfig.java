package io.tidemark.tools.compare;

import java.util.List;

/**
 * The configuration shared by the etcd and Tidemark clusters.
 *
 * @param members the number of members per cluster, at least 1
 * @param flags extra command-line flags for every member
 * @param secured whether clients connect over TLS with self-signed certificates ({@code
 *     --auto-tls})
 */
record BenchClusterConfig(int members, List<String> flags, boolean secured) {
  BenchClusterConfig {
    flags = List.copyOf(flags);
  }
}
