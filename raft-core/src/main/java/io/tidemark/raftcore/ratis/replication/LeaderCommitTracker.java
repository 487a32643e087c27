package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.Leadership.LeaderCommit;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/** Tracks the leader's commit index as last seen by this member. Thread-safe. */
public final class LeaderCommitTracker {
  private final RaftServer.Division division;
  private final DivisionLeadership leadership;
  private final LongSupplier silenceNanos;
  private volatile LeaderCommit last = new LeaderCommit(-1, System.nanoTime());

  /**
   * Creates the tracker.
   *
   * @param silenceNanos supplies the time without leader contact
   */
  public LeaderCommitTracker(
      RaftServer.Division division, DivisionLeadership leadership, LongSupplier silenceNanos) {
    this.silenceNanos = silenceNanos;
    this.division = division;
    this.leadership = leadership;
  }

  /** Refreshes and returns the latest observation, or the previous one without a leader. */
  public LeaderCommit observe() {
    long now = System.nanoTime();
    LeaderCommit previous = last;
    LeaderCommit current =
        leadership.isLeader()
            ? new LeaderCommit(leadership.commitIndex(), now)
            : observeAsFollower(now);
    if (current == null || current.observedAtNanos() - previous.observedAtNanos() < 0) {
      return previous;
    }
    last = current;
    return current;
  }

  /**
   * Returns whether {@link #observe} has seen a leader, possibly this member, within {@code
   * period}.
   */
  public boolean observedWithin(Duration period) {
    LeaderCommit observation = last;
    return observation.commitIndex() >= 0 && observation.age().compareTo(period) < 0;
  }

  private @Nullable LeaderCommit observeAsFollower(long now) {
    DivisionInfo info = division.getInfo();
    RaftPeerId leader = info.getLeaderId();
    if (leader == null) {
      return null;
    }
    long commit =
        division.getCommitInfos().stream()
            .filter(c -> c.getServer().getId().equals(leader.toByteString()))
            .mapToLong(CommitInfoProto::getCommitIndex)
            .max()
            .orElse(leadership.commitIndex());
    return new LeaderCommit(
        Math.max(commit, leadership.commitIndex()), now - silenceNanos.getAsLong());
  }
}
