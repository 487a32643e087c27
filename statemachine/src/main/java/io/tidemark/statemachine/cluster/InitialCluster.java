package io.tidemark.statemachine.cluster;

import io.tidemark.api.etcdserverpb.Member;
import java.util.List;

/**
 * The cluster ID and initial membership. It is identical on all initial members and is written to
 * the store with the first applied entry.
 *
 * @param clusterId the unsigned cluster ID
 * @param initialMembers the initial members with their IDs and peer URLs, in any order
 */
public record InitialCluster(long clusterId, List<Member> initialMembers) {
  public InitialCluster {
    initialMembers = List.copyOf(initialMembers);
  }
}
