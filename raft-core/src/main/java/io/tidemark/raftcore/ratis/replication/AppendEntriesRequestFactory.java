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
  private static final int MAX_REQUEST_BYTES = 1 << 20;

  private final LogAppender appender;
  private final RaftLog log;
  private final FollowerProgressFix progressFix;
  private final RaftRpcRequestProto header;
  private final RaftPeerProto self;
  private final long term;

  AppendEntriesRequestFactory(LogAppender appender, FollowerProgressFix progressFix) {
    AppendEntriesRequestProto template =
        appender
            .getLeaderState()
            .newAppendEntriesRequestProto(appender.getFollower(), List.of(), null, 0);
    this.appender = appender;
    this.log = appender.getRaftLog();
    this.progressFix = progressFix;
    this.header = template.getServerRequest();
    this.self = RaftPeerProto.newBuilder().setId(header.getRequestorId()).build();
    this.term = template.getLeaderTerm();
  }

  /**
   * A heartbeat. Doesn't block.
   *
   * @param previous an entry that the follower should have; null asks only who leads
   */
  AppendEntriesRequestProto.Builder newHeartbeat(@Nullable TermIndex previous) {
    return newRequest(previous, 0);
  }

  /**
   * Entries from {@code firstIndex} on; null if the log doesn't reach there. May block on the disk.
   */
  AppendEntriesRequestProto.@Nullable Builder newEntriesRequest(long firstIndex)
      throws RaftLogIOException {
    TermIndex previous = appender.getPrevious(firstIndex);
    if (previous == null
        && firstIndex > 0
        && firstIndex != appender.getFollower().getSnapshotIndex() + 1) {
      return null;
    }
    List<LogEntryProto> entries = new ArrayList<>();
    long bytes = 0;
    for (long index = firstIndex, end = log.getNextIndex(); index < end; index++) {
      LogEntryProto entry = log.get(index);
      if (entry == null || (bytes > 0 && bytes + entry.getSerializedSize() > MAX_REQUEST_BYTES)) {
        break;
      }
      entries.add(entry);
      bytes += entry.getSerializedSize();
    }
    return entries.isEmpty() ? null : newRequest(previous, entries.size()).addAllEntries(entries);
  }

  AppendEntriesRequestProto buildWithCallId(
      AppendEntriesRequestProto.Builder request, long callId) {
    return request.setServerRequest(header.toBuilder().setCallId(callId)).build();
  }

  private AppendEntriesRequestProto.Builder newRequest(
      @Nullable TermIndex previous, int entryCount) {
    long committed = log.getLastCommittedIndex();
    // A follower may take for committed only what this request proves to be the leader's.
    long verifiedIndex =
        previous == null ? RaftLog.INVALID_LOG_INDEX : previous.getIndex() + entryCount;
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setLeaderTerm(term)
            .setLeaderCommit(Math.min(committed, verifiedIndex))
            // Who has a vote must use it; who has none, and began as a follower, must not stand.
            .setInitializing(!progressFix.isVoter(appender.getFollowerId()))
            .addCommitInfos(CommitInfoProto.newBuilder().setServer(self).setCommitIndex(committed));
    if (previous != null) {
      request.setPreviousLog(
          TermIndexProto.newBuilder().setTerm(previous.getTerm()).setIndex(previous.getIndex()));
    }
    return request;
  }
}
