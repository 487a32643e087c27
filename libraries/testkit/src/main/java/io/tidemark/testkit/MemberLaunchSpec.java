package io.tidemark.testkit;

import io.tidemark.testkit.network.RelayNetwork;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The settings with which one member is started.
 *
 * @param name the member name
 * @param scheme the scheme of the client URL, {@code http} or {@code https}
 * @param directory the data directory
 * @param flags the command-line flags
 */
record MemberLaunchSpec(String name, String scheme, Path directory, List<String> flags) {
  private static final String ANY_PORT = "127.0.0.1:0";

  MemberLaunchSpec {
    flags = List.copyOf(flags);
  }

  /** Returns the settings of member {@code index}. */
  static MemberLaunchSpec of(
      ClusterBuilder builder,
      int index,
      Path directory,
      RelayNetwork relayNetwork,
      @Nullable TestCertificates certificates) {
    String name = name(builder, index);
    String scheme = certificates == null ? "http" : "https";
    Path data = directory.resolve(name);
    List<String> flags = new ArrayList<>();
    flags.add("--name=" + name);
    flags.add("--data-dir=" + data);
    flags.add("--listen-client-urls=" + scheme + "://" + ANY_PORT);
    flags.add(
        "--advertise-client-urls="
            + scheme
            + "://"
            + TidemarkMember.formatAddress(relayNetwork.clientAddress(index)));
    flags.add("--listen-peer-urls=http://" + ANY_PORT);
    flags.add("--initial-advertise-peer-urls=" + peerUrl(relayNetwork, index));
    flags.add(
        "--initial-cluster="
            + IntStream.range(0, builder.nodes())
                .mapToObj(i -> name(builder, i) + "=" + peerUrl(relayNetwork, i))
                .collect(Collectors.joining(",")));
    flags.add("--initial-cluster-token=" + builder.prefix());
    if (certificates != null) {
      flags.add("--cert-file=" + certificates.serverCertFile());
      flags.add("--key-file=" + certificates.serverKeyFile());
      if (requiresClientCertAuth(builder.additionalArgs())) {
        flags.add("--trusted-ca-file=" + certificates.caFile());
      }
    }
    flags.addAll(builder.additionalArgs());
    return new MemberLaunchSpec(name, scheme, data, flags);
  }

  /**
   * Returns whether the test asked for client certificates. Only then is {@code --trusted-ca-file}
   * set, because, as in etcd, that flag alone makes them mandatory.
   */
  private static boolean requiresClientCertAuth(List<String> args) {
    return args.contains("--client-cert-auth") || args.contains("--client-cert-auth=true");
  }

  private static String name(ClusterBuilder builder, int index) {
    return builder.prefix() + "-" + index;
  }

  private static String peerUrl(RelayNetwork relayNetwork, int index) {
    return "http://" + TidemarkMember.formatAddress(relayNetwork.peerAddresses().get(index));
  }
}
