package io.tidemark.raftcore.ratis;

import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.ratis.transport.PeerAddressBook;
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
  static List<RaftPeer> peers(RaftNodeConfig config) {
    if (config.initialMembers().stream().noneMatch(member -> member.id() == config.memberId())) {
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
}
