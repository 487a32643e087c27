package io.tidemark.member.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.bootstrap.StartupDecision.Action;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.raftcore.config.PeerInfo;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests the rules for restored directories, which the simulation of the bootstrap does not model.
 * The local member is the first of three, and every peer with a timeline has admitted it.
 */
final class TimelineRulesTest {
  private static final long CLUSTER = 0xC;

  private static DirectoryIdentity directory(long id, long origin, String timeline) {
    return new DirectoryIdentity(
        id, origin, timeline, Map.of(), Map.of(), timeline.isEmpty() ? Map.of() : Map.of(1L, 1L));
  }

  private static PeerView peer(long id, long origin, String timeline) {
    DescribeClusterResponse response =
        DescribeClusterResponse.newBuilder().setClusterId(CLUSTER).build();
    return new PeerView(
        new PeerInfo(id, "m", List.of(URI.create("http://m:" + id))),
        directory(id, origin, timeline),
        response);
  }

  private static StartupDecision decide(DirectoryIdentity local, PeerView... peers) {
    return new TimelineRules(CLUSTER, 1, local).evaluate(List.of(peers), 3, true, false, () -> "T");
  }

  @Test
  void onlyDirectoriesFromOneBackupBeginATimelineTogether() {
    assertEquals(
        new DirectoryIdentity(1, 7, "T", Map.of(), Map.of(1L, 1L, 3L, 3L), Map.of()),
        decide(directory(1, 7, ""), peer(2, 8, ""), peer(3, 7, "")).directory());
    assertNull(decide(directory(1, 7, ""), peer(2, 8, ""), peer(3, 0, "")).directory());
  }

  @Test
  void emptyMajorityDoesNotOverruleARestoredMember() {
    assertNull(decide(directory(1, 0, ""), peer(2, 0, ""), peer(3, 7, "")).directory());
  }

  @Test
  void emptyMemberEntersARestoredCluster() {
    assertEquals(
        directory(1, 7, "X"),
        decide(directory(1, 0, ""), peer(2, 7, "X"), peer(3, 7, "X")).directory());
  }

  @Test
  void restoredMemberWaitsBesideAClusterWithOtherData() {
    for (long origin : List.of(0L, 8L)) {
      assertEquals(Action.WAIT, decide(directory(1, 7, ""), peer(2, origin, "X")).action());
      assertEquals(
          Action.WAIT,
          decide(directory(1, 7, ""), peer(2, origin, "X"), peer(3, origin, "X")).action());
    }
  }
}
