package io.tidemark.member.timeline;

import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.raftcore.config.PeerInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * What one peer has reported about itself and its cluster. Immutable.
 *
 * @param peer the member that was dialed
 * @param directory the identity of the responder's data directory
 */
public record PeerView(
    PeerInfo peer, DirectoryIdentity directory, DescribeClusterResponse response) {

  /**
   * Returns the responses that came from the dialed members. A stale name can lead to any other
   * process, including the local one, whose response says nothing about the dialed member.
   */
  public static List<PeerView> of(Map<PeerInfo, DescribeClusterResponse> responses) {
    List<PeerView> views = new ArrayList<>();
    responses.forEach(
        (peer, response) -> {
          if (isFrom(peer, response)) {
            views.add(new PeerView(peer, DirectoryIdentity.of(response), response));
          }
        });
    return views;
  }

  /** Returns whether the responder has the ID of the dialed member, or one of its peer URLs. */
  public static boolean isFrom(PeerInfo peer, DescribeClusterResponse response) {
    return response.getMemberId() == peer.id()
        || peer.peerUrls().stream()
            .anyMatch(url -> response.getPeerUrlsList().contains(url.toString()));
  }

  /** Returns the ID of the responder's timeline, or an empty string if it has none yet. */
  public String timeline() {
    return directory.timeline();
  }
}
