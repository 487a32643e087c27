package io.tidemark.member.bootstrap;

import static io.tidemark.member.config.DirectoryIdentity.NO_FENCE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.raftcore.config.PeerInfo;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests who is stopped after any sequence of forced recoveries. */
final class FenceRulesTest {
  private static final DirectoryIdentity FIRST =
      new DirectoryIdentity(7, 0, "first", Map.of(), Map.of(1L, 7L), Map.of());

  private static PeerView view(long id, DirectoryIdentity directory, long... members) {
    DescribeClusterResponse.Builder response =
        DescribeClusterResponse.newBuilder()
            .setMemberId(id)
            .setHasLeader(true)
            .setDirectory(directory.toProto());
    for (long member : members) {
      response.addMembersBuilder().setID(member);
    }
    PeerInfo peer = new PeerInfo(id, "m", List.of(URI.create("http://m:1")));
    return PeerView.of(Map.of(peer, response.build())).get(0);
  }

  /** The local member knows member 9 as removed. */
  private static boolean isFenced(DirectoryIdentity local, boolean upToDate, PeerView... views) {
    return new FenceRules(local, id -> id == 9).findFence(List.of(views), upToDate).isPresent();
  }

  /**
   * Draws a tree of clusters, each forced from an earlier one and then grown, and lets all pairs
   * meet.
   */
  @Test
  void clusterStopsExactlyThoseAncestorsThatACurrentVoterLeft() {
    long seed = Long.getLong("it.seed", System.nanoTime());
    Random random = new Random(seed);
    List<DirectoryIdentity> clusters = new ArrayList<>(List.of(FIRST));
    List<Map<Integer, Boolean>> expected = new ArrayList<>(List.of(Map.of()));
    for (int i = 1; i < 100; i++) {
      int from = random.nextInt(Math.max(0, i - 4), i);
      // The others have missed the promotion of member 2.
      long by = List.of(NO_FENCE, 1L, 2L, 9L).get(random.nextInt(4));
      DirectoryIdentity forced = clusters.get(from).forked("t" + i, by, false);
      for (int restarts = random.nextInt(4); restarts > 0; restarts--) {
        forced = forced.forked("t" + i + "." + restarts, 1, true);
      }
      clusters.add(DirectoryIdentity.create(random).onTimelineOf(forced));
      expected.add(new HashMap<>(expected.get(from)));
      expected.get(i).put(from, by == 1 || by == 2);
    }
    for (int remote = 0; remote < clusters.size(); remote++) {
      PeerView peer = view(3, clusters.get(remote));
      for (int local = 0; local < clusters.size(); local++) {
        String pair = "seed %d: %d meets %d".formatted(seed, local, remote);
        assertEquals(
            expected.get(remote).getOrDefault(local, false),
            isFenced(clusters.get(local), false, peer),
            pair);
        if (expected.get(remote).containsKey(local)) {
          assertNoOtherRuleStops(clusters.get(local), peer, pair);
        }
        if (expected.get(local).getOrDefault(remote, false)) {
          assertNoOtherRuleStops(clusters.get(local), peer, pair);
        }
      }
    }
  }

  private static void assertNoOtherRuleStops(DirectoryIdentity local, PeerView peer, String pair) {
    TimelineRules rules = new TimelineRules(0, 4, local);
    assertEquals(Optional.empty(), rules.checkMajority(List.of(peer, peer), 3), pair);
    DescribeClusterRequest.Caller caller =
        DescribeClusterRequest.Caller.newBuilder()
            .setHasLeader(true)
            .setTimeline(peer.timeline())
            .setFirstAncestor(peer.directory().firstAncestor())
            .addRecipientUrls("url")
            .build();
    assertEquals(Optional.empty(), rules.checkCallerOfSoleVoter(caller, List.of("url")), pair);
  }

  @ParameterizedTest
  @CsvSource({"1, true", "0, false"})
  void flagThatStaysSetChangesNoFenceAndTakesBoundedSpace(long by, boolean fenced) {
    DirectoryIdentity forced = FIRST.forked("t", by, false);
    for (int i = 0; i < 1000; i++) {
      forced = forced.forked("t" + i, 1, true);
      assertEquals(fenced, isFenced(FIRST, true, view(1, forced)));
    }
    assertEquals(16, forced.ancestors().size());
  }

  @Test
  void memberThatMissedARemovalBelievesItsPeersUntilItHasCaughtUp() {
    PeerView forced = view(1, FIRST.forked("t", 1, false), 1);
    assertFalse(isFenced(FIRST, false, forced, view(2, FIRST, 2, 3)));
    assertTrue(isFenced(FIRST, true, forced, view(2, FIRST, 2, 3)));
    assertTrue(isFenced(FIRST, false, forced, view(2, FIRST, 1, 2, 3)));
    assertTrue(isFenced(FIRST, false, forced, view(2, FIRST)));
  }
}
