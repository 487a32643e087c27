package io.tidemark.tools.compare;

import io.tidemark.tools.process.MemberSpec;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The configuration shared by the etcd and Tidemark clusters.
 *
 * @param members the number of members per cluster, at least 1
 * @param flags extra command-line flags for every member
 */
record BenchClusterConfig(int members, List<String> flags) {
  BenchClusterConfig {
    flags = List.copyOf(flags);
  }

  BenchClusterConfig withMembers(int count) {
    return new BenchClusterConfig(count, flags);
  }

  BenchClusterConfig withFlags(String... more) {
    return new BenchClusterConfig(members, Stream.concat(flags.stream(), Stream.of(more)).toList());
  }

  /**
   * Returns the specs of a cluster's members. The client ports are consecutive from {@code
   * firstPort}, and the peer ports follow them.
   */
  List<MemberSpec> memberSpecs(Path directory, int firstPort) {
    int firstPeerPort = firstPort + members;
    String initialCluster =
        IntStream.range(0, members)
            .mapToObj(i -> "m" + i + "=http://127.0.0.1:" + (firstPeerPort + i))
            .collect(Collectors.joining(","));
    return IntStream.range(0, members)
        .mapToObj(i ->
            new MemberSpec(
                "m" + i,
                firstPort + i,
                firstPeerPort + i,
                "http",
                directory,
                initialCluster,
                flags,
                Map.of()))
        .toList();
  }
}
