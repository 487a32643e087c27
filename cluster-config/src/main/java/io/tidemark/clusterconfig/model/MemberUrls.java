package io.tidemark.clusterconfig.model;

import io.tidemark.clusterconfig.types.Urls;
import java.net.URI;
import java.util.List;

/**
 * The listen and advertise URLs of a member. No list has duplicates. The advertised URLs are
 * sorted, as in etcd, and the others are in the configured order.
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
    advertiseClient = Urls.sorted(advertiseClient);
    listenPeer = List.copyOf(listenPeer);
    advertisePeer = Urls.sorted(advertisePeer);
    listenMetrics = List.copyOf(listenMetrics);
  }
}
