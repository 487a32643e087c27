package io.tidemark.raftcore.config;

import java.net.URI;
import java.util.List;

/**
 * The identity and addresses of a cluster member, such as an entry of {@code --initial-cluster}.
 *
 * @param id the member ID, derived from the peer URLs and the cluster token
 * @param name the configured member name
 * @param peerUrls the advertised peer URLs; not empty
 */
public record PeerInfo(long id, String name, List<URI> peerUrls) {
  public PeerInfo {
    peerUrls = List.copyOf(peerUrls);
    if (peerUrls.isEmpty()) {
      throw new IllegalArgumentException("member " + name + " has no peer URL");
    }
  }

  /** Returns the peer URLs as text, as in the member table. */
  public List<String> urlStrings() {
    return peerUrls.stream().map(URI::toString).toList();
  }
}
