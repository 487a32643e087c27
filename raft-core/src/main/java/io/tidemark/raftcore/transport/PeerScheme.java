package io.tidemark.raftcore.transport;

import io.tidemark.clusterconfig.types.Urls;
import java.net.URI;
import java.util.List;

/** The scheme of a peer URL. A gRPC channel can dial only one. */
record PeerScheme(boolean unix, boolean tls) {
  static PeerScheme of(URI url) {
    return new PeerScheme(Urls.isUnix(url), Urls.isTls(url));
  }

  /** Returns the schemes of a member's URLs, in order. Unix sockets count only if all URLs are. */
  static List<PeerScheme> allOf(List<URI> urls) {
    boolean unix = urls.stream().allMatch(Urls::isUnix);
    return urls.stream().map(PeerScheme::of).filter(s -> s.unix == unix).distinct().toList();
  }
}
