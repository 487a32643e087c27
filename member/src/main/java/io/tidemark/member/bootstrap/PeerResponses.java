package io.tidemark.member.bootstrap;

import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.raftcore.config.PeerInfo;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The result of the latest round of requests to the peers. Immutable.
 *
 * @param responses by the member that was dialed
 * @param failures the error of each peer URL that failed
 * @param rounds the number of rounds so far; 0 if no peer has been asked yet
 * @param elapsed the time since the first round, or since a member last called the local peer URL
 *     as one of its cluster
 * @param subject the member ID that the peers were asked about
 */
record PeerResponses(
    Map<PeerInfo, DescribeClusterResponse> responses,
    Map<URI, String> failures,
    int rounds,
    Duration elapsed,
    long subject) {
  static final PeerResponses NONE = new PeerResponses(Map.of(), Map.of(), 0, Duration.ZERO, 0);

  /** Returns the responses to the probes of a running member. */
  static PeerResponses ofProbes(long memberId, Map<PeerInfo, DescribeClusterResponse> responses) {
    return new PeerResponses(responses, Map.of(), 1, Duration.ZERO, memberId);
  }

  List<PeerView> views() {
    return PeerView.of(responses);
  }
}
