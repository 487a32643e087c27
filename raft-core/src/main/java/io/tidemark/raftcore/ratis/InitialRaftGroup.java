package io.tidemark.raftcore.ratis;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.apply.LocalReplica;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.ratis.transport.PeerAddressBook;
import io.tidemark.statemachine.member.MemberTable;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.protocol.RaftPeer;

/**
 * Computes the Raft configuration that a member starts with, before it has read one from its log.
 * Stateless.
 */
final class InitialRaftGroup {
  private InitialRaftGroup() {}

  /**
   * Returns the initial members, or an empty list for a joining member, which therefore does not
   * campaign.
   */
  static List<RaftPeer> peers(RaftMemberConfig config) {
    if (!config.isInitialMember()) {
      return List.of();
    }
    List<RaftPeer> peers = new ArrayList<>();
    for (PeerInfo initialMember : config.initialMembers()) {
      String peerId = RatisNode.peerId(initialMember.id());
      peers.add(
          RaftPeer.newBuilder().setId(peerId).setAddress(PeerAddressBook.target(peerId)).build());
    }
    return peers;
  }

  /** Returns whether this member is the only voter at startup. */
  static boolean isSoleVoter(RaftMemberConfig config, LocalReplica replica) {
    try (ReadView view = replica.view()) {
      List<Member> members = MemberTable.members(view);
      return members.isEmpty()
          ? config.isInitialMember() && config.initialMembers().size() == 1
          : members.stream().allMatch(m -> m.getIsLearner() || m.getID() == config.memberId());
    }
  }
}
