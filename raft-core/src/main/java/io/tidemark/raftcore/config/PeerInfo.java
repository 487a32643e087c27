package io.tidemark.raftcore.config;

import java.net.URI;
import java.util.List;

/**
 * A founder of the cluster as the configuration names it.
 *
 * @param id member id, as computed from the peer URLs and the cluster token
 * @param name the name given in the configuration
 * @param peerUrls where its peer port listens, at least one
 */
public record PeerInfo(long id, String name, List<URI> peerUrls) {
  public PeerInfo {
    peerUrls = List.copyOf(peerUrls);
    if (peerUrls.isEmpty()) {
      throw new IllegalArgumentException("member " + name + " has no peer URL");
    }
  }
}
