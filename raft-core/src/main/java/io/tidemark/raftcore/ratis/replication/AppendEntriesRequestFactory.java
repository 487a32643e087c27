package io.tidemark.raftcore.ratis.replication;

import io.tidemark.raftcore.transport.RaftRpcHeaders;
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
 * Builds the AppendEntries requests for one follower. Call IDs are assigned separately, when a
 * request is sent.
 *
 * <p>If this member has lost leadership, a new leader may already have overwritten the log that the
 * entries are read from. The sender must therefore check that it is still the leader <em>after</em>
 * building a request. Thread-safe.
 */
final class AppendEntriesRequestFactory {
  /** The maximum size of the entries in one request. A single larger entry is still sent. */
  private static final int MAX_REQUEST_BYTES = 1 << 20;

  static final int MAX_REQUEST_ENTRIES = 1000;

  private final LogAppender appender;
  private final RaftLog log;
  private final RaftRpcRequestProto header;
  private final LeaderHistory history;
  private final RaftPeerProto self;
  private final long term;

  AppendEntriesRequestFactory(LogAppender appender, LeaderHistory history) {
    AppendEntriesRequestProto template =
        appender
            .getLeaderState()
            .newAppendEntriesRequestProto(appender.getFollower(), List.of(), null, 0);
    this.appender = appender;
    this.log = appender.getRaftLog();
    this.header = template.getServerRequest();
    this.self = RaftPeerProto.newBuilder().setId(header.getRequestorId()).build();
    this.term = template.getLeaderTerm();
    this.history = history;
    history.recordLeadership(term);
  }

  /**
   * Builds a heartbeat. Does not block.
   *
   * @param previous the entry that the follower's log must match, or null to skip the log
   *     consistency check
   */
  AppendEntriesRequestProto.Builder newHeartbeat(@Nullable TermIndex previous) {
    return newRequest(previous, 0);
  }

  AppendEntriesRequestProto.Builder newReadIndexHeartbeat() {
    return TermConfirmations.newRequest(term);
  }

  /**
   * Builds a request with the entries from {@code firstIndex} up to at most {@code lastIndex}, or
   * returns null if the log does not contain them, or the term of the entry before them. May block
   * on disk I/O.
   */
  AppendEntriesRequestProto.@Nullable Builder newEntriesRequest(long firstIndex, long lastIndex)
      throws RaftLogIOException {
    TermIndex previous = appender.getPrevious(firstIndex);
    if (previous == null && firstIndex > 0) {
      return null;
    }
    List<LogEntryProto> entries = new ArrayList<>();
    long bytes = 0;
    for (long index = firstIndex;
        index <= lastIndex && entries.size() < MAX_REQUEST_ENTRIES;
        index++) {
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

  /**
   * Builds a request for a follower that has not yet compared the leader's history with its own.
   */
  AppendEntriesRequestProto buildWithHistory(
      AppendEntriesRequestProto.Builder request, long callId) {
    RaftRpcRequestProto withHistory = RaftRpcHeaders.withLeaderHistory(header, history.encoded());
    return request.setServerRequest(withHistory.toBuilder().setCallId(callId)).build();
  }

  private AppendEntriesRequestProto.Builder newRequest(
      @Nullable TermIndex previous, int entryCount) {
    long committed = log.getLastCommittedIndex();
    // The follower may commit only up to the index at which this request proves that its log
    // matches the leader's.
    long verifiedIndex =
        previous == null ? RaftLog.INVALID_LOG_INDEX : previous.getIndex() + entryCount;
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setLeaderTerm(term)
            .setLeaderCommit(Math.min(committed, verifiedIndex))
            .addCommitInfos(CommitInfoProto.newBuilder().setServer(self).setCommitIndex(committed));
    if (previous != null) {
      request.setPreviousLog(
          TermIndexProto.newBuilder().setTerm(previous.getTerm()).setIndex(previous.getIndex()));
    }
    return request;
  }
}
