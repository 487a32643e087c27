package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.readindex.HeartbeatTarget;
import io.tidemark.raftcore.readindex.LeadershipView;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/** The leadership of a Ratis division. */
public final class DivisionLeadership implements LeadershipView {
  private final RaftServer.Division division;
  private final LogAppenderRegistry appenders;
  private final String self;

  public DivisionLeadership(RaftServer.Division division, LogAppenderRegistry appenders) {
    this.division = division;
    this.appenders = appenders;
    this.self = division.getId().toString();
  }

  @Override
  public boolean isLeaderReady() {
    return division.getInfo().isAlive() && division.getInfo().isLeaderReady();
  }

  /** Whether this member leads, ready or not. */
  public boolean isLeader() {
    DivisionInfo info = division.getInfo();
    return info.isAlive() && info.isLeader();
  }

  /**
   * Whether this member has a vote, follows the leader of that term, and has an entry of that term.
   * The leader's requests then cause neither a change of term nor a truncation, which both fsync.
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

  /** This member's id as Ratis knows it. */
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

  /** Whether the voters that pass the test are a quorum; this member counts only if it passes. */
  public boolean isQuorum(Predicate<String> acknowledged) {
    RaftConfiguration configuration = division.getRaftConf();
    Collection<RaftPeer> previous = configuration.getPreviousPeers();
    return majority(configuration.getCurrentPeers(), acknowledged)
        && (previous.isEmpty() || majority(previous, acknowledged));
  }

  @Override
  public List<HeartbeatTarget> followers() {
    return appenders.followers();
  }

  /** The other voters of the current configuration. */
  public List<String> otherVoters() {
    return division.getRaftConf().getCurrentPeers().stream()
        .map(peer -> peer.getId().toString())
        .filter(peer -> !peer.equals(self))
        .toList();
  }

  private boolean majority(Collection<RaftPeer> voters, Predicate<String> acknowledged) {
    long count = voters.stream().map(peer -> peer.getId().toString()).filter(acknowledged).count();
    return count > voters.size() / 2;
  }
}
