package io.tidemark.raftcore.corruption;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What different hashes of the same say about members.
 *
 * @param corruptMemberIds the members outside the majority, ascending; 0 alone if there is no
 *     majority that agrees
 */
record HashCheckResult(List<Long> corruptMemberIds) {
  /** In doubt about who is right, all are meant. */
  private static final long ALL_MEMBERS = 0;

  HashCheckResult {
    corruptMemberIds = List.copyOf(corruptMemberIds);
  }

  /**
   * Judges.
   *
   * @param hashes of those that gave one, ascending by id
   * @param members how many there are
   */
  static HashCheckResult of(Map<Long, Integer> hashes, int members) {
    Map<Integer, List<Long>> membersByHash = new HashMap<>();
    hashes.forEach(
        (id, hash) -> membersByHash.computeIfAbsent(hash, any -> new ArrayList<>()).add(id));
    if (membersByHash.size() <= 1) {
      return new HashCheckResult(List.of());
    }
    int majority = members / 2 + 1;
    for (List<Long> agreeing : membersByHash.values()) {
      if (agreeing.size() >= majority) {
        return new HashCheckResult(
            hashes.keySet().stream().filter(id -> !agreeing.contains(id)).sorted().toList());
      }
    }
    return new HashCheckResult(List.of(ALL_MEMBERS));
  }
}
