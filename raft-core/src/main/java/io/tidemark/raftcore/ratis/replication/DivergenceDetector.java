package io.tidemark.raftcore.ratis.replication;

import com.google.protobuf.ByteString;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.transport.RaftRpcHeaders;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Stops a follower whose history contradicts the leader's, before Ratis sees the request.
 *
 * <p>Members that start from older copies of their directories keep their timeline, but have
 * forgotten votes and entries. If they elect a leader, it can violate Election Safety or Leader
 * Completeness (Raft paper, figure 3). Ratis checks neither, and a follower with the forgotten
 * entries would keep them in its store beside the leader's. Thread-safe.
 */
public final class DivergenceDetector {
  private final LeaderHistory history;
  private final Supplier<LogPosition> applied;
  private final LogPosition appliedBeforeStart;
  private final Consumer<String> stop;

  /**
   * Creates the detector of one member.
   *
   * @param applied supplies the last entry that the store has applied
   * @param appliedBeforeStart an entry that an earlier process has applied
   * @param stop stops the member with an error that includes the remedy
   */
  public DivergenceDetector(
      LeaderHistory history,
      Supplier<LogPosition> applied,
      LogPosition appliedBeforeStart,
      Consumer<String> stop) {
    this.history = history;
    this.applied = applied;
    this.appliedBeforeStart = appliedBeforeStart;
    this.stop = stop;
  }

  /** Stops the member because of a conflict, in which it cannot know who is right. */
  public void stopMember(String conflict) {
    stop.accept(
        "the history of this member differs from the leader's ("
            + conflict
            + "); nothing was changed. Either side may hold acknowledged writes that the other"
            + " lacks. Stop all members, and save a copy of every data directory before you"
            + " remove a member or force a new cluster. Then compare the copies, as described"
            + " under \"Members have diverged\" in the troubleshooting guide");
  }

  /** Describes how a request contradicts this member's history, or returns null if it does not. */
  public @Nullable String findConflict(
      RaftServer.Division local, AppendEntriesRequestProto request) {
    // Read the position first: the term is then at least that in which the entry was committed.
    LogPosition last = lastApplied(local);
    if (request.getLeaderTerm() < local.getInfo().getCurrentTerm()) {
      return null; // a deposed leader may lack committed entries, and Ratis rejects it
    }
    ByteString leaders = RaftRpcHeaders.leaderHistory(request.getServerRequest());
    Optional<String> conflict = leaders == null ? Optional.empty() : history.merge(leaders, last);
    if (conflict.isPresent()) {
      return conflict.get();
    }
    // Compare every position: Log Matching does not hold if a term had two leaders, and the
    // history that would show this can have been lost.
    long previous = request.getPreviousLog().getIndex();
    if (request.hasPreviousLog()
        && differs(local, previous, request.getPreviousLog().getTerm(), last)) {
      return replaced(previous, request.getPreviousLog().getTerm(), last);
    }
    for (int i = 0; i < request.getEntriesCount(); i++) {
      LogEntryProto entry = request.getEntries(i);
      if (differs(local, entry.getIndex(), entry.getTerm(), last)) {
        return replaced(entry.getIndex(), entry.getTerm(), last);
      }
    }
    return null;
  }

  static String replaced(long index, long term, LogPosition last) {
    return ("the leader has replaced the applied entry %d with one of term %d; this member has"
            + " applied up to entry %d of term %d")
        .formatted(index, term, last.index(), last.term());
  }

  /** Returns the last entry that this process or an earlier one has applied. */
  private LogPosition lastApplied(RaftServer.Division local) {
    LogPosition current = applied.get();
    if (current.index() >= appliedBeforeStart.index()) {
      return current;
    }
    // Only a log that contains the entry is known to be committed up to it.
    TermIndex own = local.getRaftLog().getTermIndex(appliedBeforeStart.index());
    return own != null && own.getTerm() == appliedBeforeStart.term() ? appliedBeforeStart : current;
  }

  private static boolean differs(
      RaftServer.Division local, long index, long term, LogPosition last) {
    if (index > last.index()) {
      return false;
    }
    if (index == last.index() || term > last.term()) {
      return term != last.term();
    }
    TermIndex own = local.getRaftLog().getTermIndex(index);
    return own != null && own.getTerm() != term;
  }
}
