package io.tidemark.server.discovery;

import io.tidemark.clusterconfig.types.PeerUrls;
import java.io.IOException;
import java.net.URI;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * One member's entry in the discovery service. Immutable.
 *
 * @param key the key of the entry, which ends with the member ID
 * @param name the member's name
 * @param peerUrls the member's advertised peer URLs, sorted; not empty
 */
record Registration(String key, String name, List<URI> peerUrls) {
  Registration {
    peerUrls = peerUrls.stream().sorted().toList();
  }

  /**
   * Parses an entry. Returns empty unless {@code value} describes exactly one member in the syntax
   * of {@code --initial-cluster}.
   */
  static Optional<Registration> parse(String key, String value) {
    Map<String, List<URI>> members = PeerUrls.parseInitialCluster(value).orElse(Map.of());
    return members.entrySet().stream()
        .filter(member -> members.size() == 1)
        .map(member -> new Registration(key, member.getKey(), member.getValue()))
        .findFirst();
  }

  String value() {
    return peerUrls.stream().map(url -> name + "=" + url).collect(Collectors.joining(","));
  }

  /**
   * Throws if the two members have the same name, share a peer URL or differ in their use of peer
   * TLS.
   */
  void requireCompatible(Registration other) throws IOException {
    if (name.equals(other.name)) {
      throw conflict(other, "have the same name; give each member its own --name");
    }
    if (!Collections.disjoint(peerUrls, other.peerUrls)) {
      throw conflict(
          other, "share a peer URL; give each member its own --initial-advertise-peer-urls");
    }
    if (usesTls() != other.usesTls()) {
      throw conflict(other, "differ in peer TLS; use it for all members or for none");
    }
  }

  private boolean usesTls() {
    return peerUrls.get(0).getScheme().endsWith("s");
  }

  private IOException conflict(Registration other, String problem) {
    return new IOException(
        "discovery: %s and %s %s, or delete the key %s if it is stale"
            .formatted(value(), other.value(), problem, other.key));
  }
}
