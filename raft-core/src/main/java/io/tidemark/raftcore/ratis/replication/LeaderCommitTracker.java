package io.tidemark.raftcore.ratis.replication;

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
  private volatile Observation last = new Observation(-1, System.nanoTime());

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

  /** A commit index and the {@link System#nanoTime} at which it was received. */
  public record Observation(long commitIndex, long observedAtNanos) {
    /** Returns the time since the commit index was received. */
    public Duration age() {
      return Duration.ofNanos(Math.max(0, System.nanoTime() - observedAtNanos));
    }
  }

  /**
   * Refreshes and returns the latest observation. Without a leader, returns the previous
   * observation, whose age keeps growing. Call periodically, so that the observation is recent when
   * the leader is lost.
   */
  public Observation observe() {
    long now = System.nanoTime();
    Observation previous = last;
    Observation current =
        leadership.isLeader()
            ? new Observation(leadership.commitIndex(), now)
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
    Observation observation = last;
    return observation.commitIndex() >= 0 && observation.age().compareTo(period) < 0;
  }

  private @Nullable Observation observeAsFollower(long now) {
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
    return new Observation(
        Math.max(commit, leadership.commitIndex()), now - silenceNanos.getAsLong());
  }
}
