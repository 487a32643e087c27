package io.tidemark.member.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests which members are reported as corrupt for a given set of hashes. */
class CorruptMembersTest {
  private static List<Long> corrupt(int members, Map<Long, Integer> hashes) {
    return CorruptionChecker.findCorrupt(hashes, members);
  }

  @Test
  void reportsNoMemberWhenHashesMatch() {
    assertEquals(List.of(), corrupt(3, Map.of()));
    assertEquals(List.of(), corrupt(3, Map.of(7L, 1)));
    assertEquals(List.of(), corrupt(3, Map.of(7L, 1, 8L, 1, -9L, 1)));
  }

  @Test
  void reportsMinorityWhenQuorumAgrees() {
    assertEquals(List.of(8L), corrupt(3, Map.of(7L, 1, 8L, 2, -9L, 1)));
    assertEquals(List.of(7L, 8L), corrupt(5, Map.of(7L, 1, 8L, 2, 9L, 3, 10L, 3, 11L, 3)));
    assertEquals(
        List.of(8L), corrupt(5, Map.of(7L, 1, 8L, 2, 9L, 1, 10L, 1)), "one member did not respond");
  }

  @Test
  void reportsWholeClusterWithoutQuorum() {
    assertEquals(List.of(0L), corrupt(2, Map.of(7L, 1, 8L, 2)));
    assertEquals(List.of(0L), corrupt(3, Map.of(7L, 1, 8L, 2, 9L, 3)));
    assertEquals(List.of(0L), corrupt(3, Map.of(7L, 1, 8L, 2)), "one member did not respond");
    assertEquals(
        List.of(0L), corrupt(5, Map.of(7L, 1, 8L, 2, 9L, 1)), "two members did not respond");
  }
}
