package io.tidemark.member.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.metadatapb.MetadataRecord;
import io.tidemark.api.peerpb.DataDirectory;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.raftcore.config.PeerInfo;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Member 1 is forced. It knows members 1 to 3, and has missed the voters 4, 5 and learner 6. */
final class ForceRulesTest {
  private static final MemberMetadata LOCAL =
      new MemberMetadata(
          MetadataRecord.newBuilder()
              .setMemberId(1)
              .setDirectory(DataDirectory.newBuilder().setTimeline("own"))
              .addAllMembers(members(3))
              .build());

  private static List<Member> members(int count) {
    return LongStream.rangeClosed(1, count)
        .mapToObj(
            id -> Member.newBuilder().setID(id).addPeerURLs(url(id)).setIsLearner(id == 6).build())
        .toList();
  }

  private static String url(long id) {
    return "http://m" + id + ":2380";
  }

  /**
   * A peer is its ID, then L if it has a leader, R if it knows 1 as removed, X if it is foreign.
   */
  private static ForceRules rules(int localUrl, String peers) {
    return new ForceRules(
        LOCAL,
        List.of(url(localUrl)),
        Stream.of(peers.split(" ", -1)).map(ForceRulesTest::view).toList());
  }

  private static PeerView view(String peer) {
    int id = peer.charAt(0) - '0';
    return new PeerView(
        MemberMetadata.toPeers(members(6)).get(id - 1),
        DescribeClusterResponse.newBuilder()
            .setMemberId(id)
            .setHasLeader(peer.contains("L"))
            .setRemoved(peer.contains("R"))
            .setDirectory(DataDirectory.newBuilder().setTimeline(peer.contains("X") ? "x" : "own"))
            .addAllMembers(members(6))
            .build());
  }

  @ParameterizedTest
  @CsvSource({
    "1, 2, false",
    "1, 2L, true",
    "1, 6L, true",
    "1, 2R, true",
    "1, 2 3, false",
    "1, 2 3 3, false",
    "1, 2 3 6, false",
    "1, 2 3 4, true",
    "1, 2LX 3LX 4LX, false",
    // At a URL of its own, a copy is harmless only if its original is known to run elsewhere.
    "9, 1L 2L, false",
    "9, 2L, true",
    "3, 1L 2L, true"
  })
  void refusesWhileTheClusterWorks(int localUrl, String peers, boolean refused) {
    assertEquals(refused, rules(localUrl, peers).check().isPresent());
  }

  @Test
  void asksTheMembersThatOnlyAPeerKnows() {
    assertEquals(List.of(2L, 3L), ids(rules(1, "2X")));
    assertEquals(List.of(2L, 3L, 4L, 5L, 6L), ids(rules(1, "2")));
    assertEquals(List.of(1L, 2L, 3L), ids(rules(9, "2X")));
  }

  private static List<Long> ids(ForceRules rules) {
    return rules.knownPeers().stream().map(PeerInfo::id).toList();
  }
}
