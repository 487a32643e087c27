package io.tidemark.member.timeline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.raftcore.config.PeerInfo;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the rules for restored directories and for release 0.1.0, which the simulation of the
 * bootstrap does not model. The local member is the first of three, and every peer with a timeline
 * has admitted it.
 */
final class TimelineRulesTest {
  private static final long CLUSTER = 0xC;

  private static DirectoryIdentity directory(long id, long origin, String timeline) {
    return new DirectoryIdentity(
        id,
        origin,
        timeline,
        "",
        Map.of(),
        Map.of(),
        timeline.isEmpty() ? Map.of() : Map.of(1L, 1L));
  }

  private static PeerView peer(long id, long origin, String timeline) {
    DescribeClusterResponse response =
        DescribeClusterResponse.newBuilder().setClusterId(CLUSTER).setBootstrapping(true).build();
    return new PeerView(
        new PeerInfo(id, "m", List.of(URI.create("http://m:" + id))),
        directory(id, origin, timeline),
        response);
  }

  private static TimelineRules.Decision decide(DirectoryIdentity local, PeerView... peers) {
    return new TimelineRules(CLUSTER, 1, local).evaluate(List.of(peers), 3, true, false, () -> "T");
  }

  @Test
  void onlyDirectoriesFromOneBackupBeginATimelineTogether() {
    assertEquals(
        new DirectoryIdentity(1, 7, "T", "", Map.of(), Map.of(1L, 1L, 3L, 3L), Map.of()),
        decide(directory(1, 7, ""), peer(2, 8, ""), peer(3, 7, "")).identity());
    assertNull(decide(directory(1, 7, ""), peer(2, 8, ""), peer(3, 0, "")).identity());
  }

  @Test
  void emptyMajorityDoesNotOverruleARestoredMember() {
    assertNull(decide(directory(1, 0, ""), peer(2, 0, ""), peer(3, 7, "")).identity());
  }

  @Test
  void emptyMemberEntersARestoredCluster() {
    assertEquals(
        directory(1, 7, "X"),
        decide(directory(1, 0, ""), peer(2, 7, "X"), peer(3, 7, "X")).identity());
  }

  @Test
  void restoredMemberStopsInAClusterWithOtherData() {
    for (long origin : List.of(0L, 8L)) {
      assertFalse(decide(directory(1, 7, ""), peer(2, origin, "X")).fatal());
      assertTrue(decide(directory(1, 7, ""), peer(2, origin, "X"), peer(3, origin, "X")).fatal());
    }
  }

  @Test
  void directoryOfTheFirstReleaseNeverChangesItsTimeline() {
    DirectoryIdentity old = DirectoryIdentity.ofFirstRelease(CLUSTER);
    assertTrue(decide(old, peer(2, 0, "X"), peer(3, 0, "X")).fatal());
    assertEquals(
        old,
        DirectoryIdentity.of(DescribeClusterResponse.newBuilder().setClusterId(CLUSTER).build()));
  }
}
