package io.tidemark.member.bootstrap;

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
record PeerView(PeerInfo peer, DirectoryIdentity directory, DescribeClusterResponse response) {

  PeerView(PeerInfo peer, DescribeClusterResponse response) {
    this(peer, DirectoryIdentity.of(response.getDirectory()), response);
  }

  /**
   * Returns the responses that came from the dialed members. A stale name can lead to any other
   * process, including the local one, whose response says nothing about the dialed member. Nor does
   * that of a release that is not supported.
   */
  static List<PeerView> of(Map<PeerInfo, DescribeClusterResponse> responses) {
    List<PeerView> views = new ArrayList<>();
    responses.forEach((peer, response) -> {
      if (isFrom(peer, response) && response.hasDirectory()) {
        views.add(new PeerView(peer, response));
      }
    });
    return views;
  }

  /** Returns whether the responder has the ID of the dialed member, or one of its peer URLs. */
  static boolean isFrom(PeerInfo peer, DescribeClusterResponse response) {
    return response.getMemberId() == peer.id()
        || peer.peerUrls().stream()
            .anyMatch(url -> response.getPeerUrlsList().contains(url.toString()));
  }

  /** Returns the ID of the responder's timeline, or an empty string if it has none yet. */
  String timeline() {
    return directory.timeline();
  }
}
