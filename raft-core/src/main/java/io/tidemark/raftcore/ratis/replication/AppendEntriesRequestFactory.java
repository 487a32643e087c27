package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.ratis.workaround.FollowerProgressFix;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Makes Ratis's requests to one follower, without their call ids.
 *
 * <p>They are read from a log that another leader may write by now: whoever sends one has to see
 * <em>afterwards</em> that this leadership still lasts. Thread-safe.
 */
final class AppendEntriesRequestFactory {
  /** Entries are added until a request has so many bytes; one alone may be larger. */
  private static final int BYTES_MAX = 1 << 20;

  private final LogAppender appender;
  private final RaftLog log;
  private final FollowerProgressFix caughtUp;
  private final RaftRpcRequestProto header;
  private final RaftPeerProto self;
  private final long term;

  AppendEntriesRequestFactory(LogAppender appender, FollowerProgressFix caughtUp) {
    AppendEntriesRequestProto sample =
        appender
            .getLeaderState()
            .newAppendEntriesRequestProto(appender.getFollower(), List.of(), null, 0);
    this.appender = appender;
    this.log = appender.getRaftLog();
    this.caughtUp = caughtUp;
    this.header = sample.getServerRequest();
    this.self = RaftPeerProto.newBuilder().setId(header.getRequestorId()).build();
    this.term = sample.getLeaderTerm();
  }

  /**
   * A heartbeat. Doesn't block.
   *
   * @param previous an entry that the follower should have; null asks only who leads
   */
  AppendEntriesRequestProto.Builder heartbeat(@Nullable TermIndex previous) {
    return after(previous, 0);
  }

  /** Entries from {@code first} on; null if the log doesn't reach there. May block on the disk. */
  AppendEntriesRequestProto.@Nullable Builder entries(long first) throws RaftLogIOException {
    TermIndex previous = appender.getPrevious(first);
    if (previous == null && first > 0 && first != appender.getFollower().getSnapshotIndex() + 1) {
      return null;
    }
    List<LogEntryProto> entries = new ArrayList<>();
    long bytes = 0;
    for (long index = first, end = log.getNextIndex(); index < end; index++) {
      LogEntryProto entry = log.get(index);
      if (entry == null || (bytes > 0 && bytes + entry.getSerializedSize() > BYTES_MAX)) {
        break;
      }
      entries.add(entry);
      bytes += entry.getSerializedSize();
    }
    return entries.isEmpty() ? null : after(previous, entries.size()).addAllEntries(entries);
  }

  AppendEntriesRequestProto numbered(AppendEntriesRequestProto.Builder request, long callId) {
    return request.setServerRequest(header.toBuilder().setCallId(callId)).build();
  }

  private AppendEntriesRequestProto.Builder after(@Nullable TermIndex previous, int entries) {
    long committed = log.getLastCommittedIndex();
    // A follower may take for committed only what this request proves to be the leader's.
    long proven = previous == null ? RaftLog.INVALID_LOG_INDEX : previous.getIndex() + entries;
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setLeaderTerm(term)
            .setLeaderCommit(Math.min(committed, proven))
            // Who has a vote must use it; who has none, and began as a follower, must not stand.
            .setInitializing(!caughtUp.votes(appender.getFollowerId()))
            .addCommitInfos(CommitInfoProto.newBuilder().setServer(self).setCommitIndex(committed));
    if (previous != null) {
      request.setPreviousLog(
          TermIndexProto.newBuilder().setTerm(previous.getTerm()).setIndex(previous.getIndex()));
    }
    return request;
  }
}
