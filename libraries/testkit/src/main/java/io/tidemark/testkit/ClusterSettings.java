package io.tidemark.testkit;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An immutable copy of a {@link ClusterBuilder}, whose methods describe the components. */
record ClusterSettings(
    int nodes,
    String prefix,
    List<String> memberNames,
    List<Integer> clientPorts,
    boolean ssl,
    List<String> additionalArgs,
    Map<Integer, List<String>> memberArgs,
    Map<String, String> environment,
    @Nullable Path directory,
    @Nullable Path snapshot,
    Duration startTimeout) {
  private static final String ANY_PORT = "127.0.0.1:0";

  String name(int index) {
    return index < memberNames.size() ? memberNames.get(index) : prefix + "-" + index;
  }

  /** Returns a member's fixed client port, or 0. */
  int clientPort(int index) {
    return index < clientPorts.size() ? clientPorts.get(index) : 0;
  }

  /** Returns the flags of a member. Those of the test come last, so they take precedence. */
  List<String> flags(
      TidemarkMember member, String initialCluster, @Nullable TestCertificates certificates) {
    List<String> args = new ArrayList<>(additionalArgs);
    args.addAll(memberArgs.getOrDefault(member.index(), List.of()));
    List<String> flags = new ArrayList<>();
    flags.add("--name=" + member.name());
    flags.add("--data-dir=" + member.dataDirectory());
    flags.add("--listen-client-urls=" + member.clientEndpoint().getScheme() + "://" + ANY_PORT);
    flags.add("--advertise-client-urls=" + member.clientEndpoint());
    flags.add("--listen-peer-urls=http://" + ANY_PORT);
    flags.add("--initial-advertise-peer-urls=" + member.peerEndpoint());
    flags.add("--initial-cluster=" + initialCluster);
    flags.add("--initial-cluster-token=" + prefix);
    // The check refuses membership changes for five seconds after a start.
    flags.add("--strict-reconfig-check=false");
    if (certificates != null) {
      flags.add("--cert-file=" + certificates.serverCertFile());
      flags.add("--key-file=" + certificates.serverKeyFile());
      // As in etcd, --trusted-ca-file alone makes client certificates mandatory.
      if (args.contains("--client-cert-auth") || args.contains("--client-cert-auth=true")) {
        flags.add("--trusted-ca-file=" + certificates.caFile());
      }
    }
    flags.addAll(args);
    if (!member.isInitial()) {
      flags.add("--initial-cluster-state=existing");
    }
    return flags;
  }
}
