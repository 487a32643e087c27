package io.tidemark.raftcore.ratis.workaround;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * Advances a follower's commit index when the leader sends a commit notification.
 *
 * <p>Ratis sends the commit index only with the next entries or heartbeat, so a follower would
 * apply the last write of a burst up to one heartbeat interval late. Tidemark's leader therefore
 * sends a notification: a heartbeat that names the committed entry and needs no response. It is
 * handled here, and not passed to Ratis.
 *
 * <p>A notification is valid regardless of its sender and age: a log that contains an entry with
 * the same term and index is identical to the sender's up to that entry (Log Matching, Raft paper
 * section 5.3). Thread-safe.
 */
public final class CommitNotifications {
  /** The call ID that marks a heartbeat as a commit notification. */
  public static final long CALL_ID = -1;

  private static final RatisReflection GET_STATE =
      RatisReflection.method("server.impl.RaftServerImpl", "getState");
  private static final RatisReflection UPDATE_COMMIT_INDEX =
      RatisReflection.method(
          "server.impl.ServerState", "updateCommitIndex", long.class, long.class, boolean.class);

  private CommitNotifications() {}

  /** Advances the commit index of a started division, if its log has the notification's entry. */
  public static void apply(RaftServer.Division division, AppendEntriesRequestProto notification) {
    if (!division.getInfo().isAlive() || division.getInfo().isLeader()) {
      return;
    }
    TermIndexProto committed = notification.getPreviousLog();
    TermIndex localEntry = division.getRaftLog().getTermIndex(committed.getIndex());
    if (localEntry != null && localEntry.getTerm() == committed.getTerm()) {
      UPDATE_COMMIT_INDEX.invoke(
          GET_STATE.invoke(division), localEntry.getIndex(), notification.getLeaderTerm(), false);
    }
  }
}
