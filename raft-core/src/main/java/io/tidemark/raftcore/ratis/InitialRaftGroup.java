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

/** Who is in the group when a member starts, before its log says so. Pure. */
final class InitialRaftGroup {
  private InitialRaftGroup() {}

  /**
   * Founders begin together; whoever joins begins with nobody, and doesn't campaign. Ratis keeps
   * the first address that it hears of a peer, so these lead to this member's own book.
   */
  static List<RaftPeer> peers(RaftMemberConfig config, PeerAddressBook addresses) {
    if (!config.isInitialMember()) {
      return List.of();
    }
    List<RaftPeer> peers = new ArrayList<>();
    for (PeerInfo initialMember : config.initialMembers()) {
      String peerId = RatisNode.peerId(initialMember.id());
      peers.add(RaftPeer.newBuilder().setId(peerId).setAddress(addresses.target(peerId)).build());
    }
    return peers;
  }

  /** Whether there is no other voter to wait for at the start. */
  static boolean isSoleVoter(RaftMemberConfig config, LocalReplica replica) {
    try (ReadView view = replica.view()) {
      List<Member> members = MemberTable.members(view);
      return members.isEmpty()
          ? config.isInitialMember() && config.initialMembers().size() == 1
          : members.stream().allMatch(m -> m.getIsLearner() || m.getID() == config.memberId());
    }
  }
}
