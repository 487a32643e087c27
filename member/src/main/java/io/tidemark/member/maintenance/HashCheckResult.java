package io.tidemark.member.maintenance;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The result of comparing the members' KV hashes.
 *
 * @param corruptMemberIds the members that disagree with the majority, in ascending order; the
 *     single ID 0 if the hashes differ and no majority agrees
 */
record HashCheckResult(List<Long> corruptMemberIds) {
  /** The alarm's member ID when the corrupt member cannot be identified, as in etcd. */
  private static final long ALL_MEMBERS = 0;

  HashCheckResult {
    corruptMemberIds = List.copyOf(corruptMemberIds);
  }

  /**
   * Determines the corrupt members.
   *
   * @param hashes the hashes that were received, by member ID
   * @param members the cluster size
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
