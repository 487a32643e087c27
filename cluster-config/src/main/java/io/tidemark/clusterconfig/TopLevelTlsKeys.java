package io.tidemark.clusterconfig;

import io.tidemark.clusterconfig.types.GoBool;
import io.tidemark.clusterconfig.types.Urls;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The TLS flags of one port as top-level keys of the configuration file. etcd ignores them there,
 * so many files have some that would stop the member or reject its clients if they took effect.
 */
enum TopLevelTlsKeys {
  CLIENT("", "client-", "listen-client-urls,listen-client-http-urls,listen-metrics-urls"),
  PEER("peer-", "peer-", "listen-peer-urls");

  private static final List<String> PREFIXED =
      List.of(
          "cert-file",
          "key-file",
          "client-cert-file",
          "client-key-file",
          "client-cert-auth",
          "trusted-ca-file",
          "auto-tls");
  private static final List<String> SIDED =
      List.of(
          "crl-file", "cert-allowed-cn", "cert-allowed-hostname", "skip-client-san-verification");

  private final String prefix;
  private final String side;
  private final String listenFlags;

  TopLevelTlsKeys(String prefix, String side, String listenFlags) {
    this.prefix = prefix;
    this.side = side;
    this.listenFlags = listenFlags;
  }

  /** Returns the port to which a top-level key belongs, or empty if it is no such TLS flag. */
  static Optional<TopLevelTlsKeys> of(String key) {
    Flag flag = FlagRegistry.INSTANCE.find(key);
    return Stream.of(values()).filter(port -> flag != null && port.has(flag.name())).findFirst();
  }

  private boolean has(String flag) {
    return PREFIXED.stream().anyMatch(name -> flag.equals(prefix + name))
        || SIDED.stream().anyMatch(name -> flag.equals(side + name));
  }

  /** Returns the name of the block in which etcd expects these settings. */
  String block() {
    return side + "transport-security";
  }

  /**
   * Returns whether the keys take effect, given the rest of the file. They do only if etcd would
   * reject the file, because a URL needs a certificate and the block has none.
   */
  boolean areNeeded(FlagValues flags) {
    return !flags.isSet(prefix + "cert-file")
        && !GoBool.parse(flags.string(prefix + "auto-tls")).orElse(false)
        && Stream.of(listenFlags.split(",", -1))
            .flatMap(flag -> Urls.parse(flags.string(flag), new ArrayList<>()).stream())
            .anyMatch(Urls::isTls);
  }
}
