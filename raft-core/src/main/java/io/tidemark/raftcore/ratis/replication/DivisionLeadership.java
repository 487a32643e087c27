package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.readindex.HeartbeatTarget;
import io.tidemark.raftcore.readindex.LeadershipView;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Reports this member's role, term and quorum from its Ratis division, the server object of one
 * Raft group. Its voters are meaningful only while this member is the leader. Thread-safe.
 */
public final class DivisionLeadership implements LeadershipView {
  private final RaftServer.Division division;
  private final LogAppenderRegistry appenders;
  private final String self;

  public DivisionLeadership(RaftServer.Division division, LogAppenderRegistry appenders) {
    this.division = division;
    this.appenders = appenders;
    this.self = division.getId().toString();
  }

  public RaftServer.Division division() {
    return division;
  }

  @Override
  public boolean isLeaderReady() {
    return division.getInfo().isAlive() && division.getInfo().isLeaderReady();
  }

  /** Returns the term in which {@link #isLeaderReady} holds, or -1. */
  public long readyLeaderTerm() {
    long termBefore = term();
    return isLeaderReady() && term() == termBefore ? termBefore : -1;
  }

  /** Returns whether this member is the leader, even if it is not ready to serve yet. */
  public boolean isLeader() {
    DivisionInfo info = division.getInfo();
    return info.isAlive() && info.isLeader();
  }

  /**
   * Returns whether this member is a follower of the leader of {@code term} and its last entry is
   * from that term. That leader's requests then cause neither a term change nor a log truncation,
   * both of which fsync.
   */
  public boolean isFollowerInTerm(long term) {
    DivisionInfo info = division.getInfo();
    if (!info.isFollower() || info.getLeaderId() == null || info.getCurrentTerm() != term) {
      return false;
    }
    try {
      TermIndex last = division.getRaftLog().getLastEntryTermIndex();
      return last != null && last.getTerm() == term;
    } catch (IllegalStateException logClosed) {
      return false;
    }
  }

  /** Returns this member's Ratis peer ID. */
  public String peerId() {
    return self;
  }

  @Override
  public long term() {
    return division.getInfo().getCurrentTerm();
  }

  @Override
  public long commitIndex() {
    return division.getRaftLog().getLastCommittedIndex();
  }

  @Override
  public boolean hasQuorum(Predicate<String> acknowledged) {
    return isQuorum(peer -> peer.equals(self) || acknowledged.test(peer));
  }

  /**
   * Returns whether the voters that match the predicate form a quorum. Unlike {@link #hasQuorum},
   * does not count this member implicitly.
   */
  public boolean isQuorum(Predicate<String> acknowledged) {
    Collection<RaftPeer> voters = division.getRaftConf().getCurrentPeers();
    long count = voters.stream().map(peer -> peer.getId().toString()).filter(acknowledged).count();
    return count > voters.size() / 2;
  }

  @Override
  public List<HeartbeatTarget> followers() {
    return appenders.followers();
  }

  /** Returns the peer IDs of the other voters in the leader's configuration. */
  public List<String> otherVoters() {
    return division.getRaftConf().getCurrentPeers().stream()
        .map(peer -> peer.getId().toString())
        .filter(peer -> !peer.equals(self))
        .toList();
  }
}
