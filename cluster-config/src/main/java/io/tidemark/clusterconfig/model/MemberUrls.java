package io.tidemark.clusterconfig.model;

import java.net.URI;
import java.util.List;

/**
 * The listen and advertise URLs of a member. Each list is in the configured order and has no
 * duplicates.
 *
 * @param listenClient URLs that serve gRPC, and also HTTP unless {@code listenClientHttp} is set
 * @param listenClientHttp URLs that serve only HTTP; empty if HTTP shares the client URLs
 * @param advertiseClient client URLs advertised to clients and peers
 * @param listenPeer URLs that accept peer connections
 * @param advertisePeer URLs that peers dial; the member ID is derived from them
 * @param listenMetrics additional URLs for {@code /metrics} and the health endpoints
 */
public record MemberUrls(
    List<URI> listenClient,
    List<URI> listenClientHttp,
    List<URI> advertiseClient,
    List<URI> listenPeer,
    List<URI> advertisePeer,
    List<URI> listenMetrics) {
  public MemberUrls {
    listenClient = List.copyOf(listenClient);
    listenClientHttp = List.copyOf(listenClientHttp);
    advertiseClient = List.copyOf(advertiseClient);
    listenPeer = List.copyOf(listenPeer);
    advertisePeer = List.copyOf(advertisePeer);
    listenMetrics = List.copyOf(listenMetrics);
  }
}
