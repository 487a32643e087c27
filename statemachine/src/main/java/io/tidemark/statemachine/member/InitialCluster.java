package io.tidemark.statemachine.member;

import io.tidemark.api.etcdserverpb.Member;
import java.util.List;

/**
 * What the founders of a cluster agree on before their first entry: it is in the store from the
 * first position on, and the same on every founder.
 *
 * @param clusterId the cluster's id, unsigned
 * @param initialMembers the first members, each with id and peer URLs; the order does not matter
 */
public record InitialCluster(long clusterId, List<Member> initialMembers) {
  public InitialCluster {
    initialMembers = List.copyOf(initialMembers);
  }
}
