package io.tidemark.raftcore.ratis.configuration;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.ConfState;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds a member's configuration: the newest one among the unapplied entries of its log, committed
 * or not, or else that of its state machine (Raft dissertation, section 4.1).
 *
 * <p>It is read anew each time, so no truncation, duplicate message or unfinished snapshot transfer
 * can leave a wrong one behind. Ratis's own record of it has all three faults, and counts only on a
 * leader, where {@link LeaderConfiguration} sets it.
 *
 * <p>Thread-safe. Blocks on disk I/O if a configuration entry is not cached.
 */
public final class ConfigurationReader {
  private final RaftServer.Division division;
  private final Supplier<ConfState> applied;
  private final long self;

  /**
   * Creates the reader of one member.
   *
   * @param applied supplies the configuration of the state machine. It must change before the
   *     applied index does.
   */
  public ConfigurationReader(RaftServer.Division division, Supplier<ConfState> applied, long self) {
    this.division = division;
    this.applied = applied;
    this.self = self;
  }

  /** Returns the configuration in effect, or {@link ConfState#NONE}. */
  public ConfState current() {
    List<ConfState> history = history();
    return history.get(history.size() - 1);
  }

  /**
   * Returns whether this member may campaign. A voter does so until it has applied its removal,
   * since the others may need its log (section 4.2.2).
   */
  public boolean isPromotable() {
    return history().stream().anyMatch(conf -> conf.voters().contains(self));
  }

  /** Returns the commands of the unapplied configuration entries, oldest first. */
  public List<ByteString> unappliedChanges() {
    try {
      List<LogEntryProto> entries = entriesAfter(appliedIndex());
      return entries == null
          ? List.of()
          : entries.stream().map(ConfigurationEntries::command).filter(c -> !c.isEmpty()).toList();
    } catch (IllegalStateException logNotOpen) {
      return List.of();
    }
  }

  /** Returns whether the log may have a configuration entry after an index. Does not block. */
  public boolean hasEntryAfter(long index) {
    List<LogEntryHeader> headers = headersAfter(index);
    return headers == null || !headers.isEmpty();
  }

  /** Returns the applied configuration, followed by the unapplied ones. */
  private List<ConfState> history() {
    while (true) {
      long index = appliedIndex();
      ConfState first = applied.get();
      List<LogEntryProto> entries = entriesAfter(index);
      if (division.getStateMachine().getLifeCycleState().isPausingOrPaused()) {
        return List.of(ConfState.NONE); // as in etcd, until the snapshot is loaded
      }
      if (entries != null && first.equals(applied.get())) {
        List<ConfState> history = new ArrayList<>(List.of(first));
        entries.forEach(entry -> history.add(ConfigurationEntries.confState(entry)));
        return history;
      }
    }
  }

  private long appliedIndex() {
    return division.getStateMachine().getLastAppliedTermIndex().getIndex();
  }

  /** Returns null if a purge or a truncation has interfered. */
  private @Nullable List<LogEntryProto> entriesAfter(long index) {
    List<LogEntryHeader> headers = headersAfter(index);
    if (headers == null) {
      return null;
    }
    List<LogEntryProto> entries = new ArrayList<>();
    for (LogEntryHeader header : headers) {
      LogEntryProto entry = read(header);
      if (entry == null || entry.getTerm() != header.getTerm()) {
        return null;
      }
      entries.add(entry);
    }
    return entries;
  }

  private @Nullable LogEntryProto read(LogEntryHeader header) {
    RaftLog log = division.getRaftLog();
    try {
      return log.get(header.getIndex());
    } catch (RaftLogIOException e) {
      if (header.getTermIndex().equals(log.getTermIndex(header.getIndex()))) {
        throw new UncheckedIOException(e);
      }
      return null;
    }
  }

  private @Nullable List<LogEntryHeader> headersAfter(long index) {
    List<LogEntryHeader> headers = new ArrayList<>();
    try {
      for (LogEntryHeader header : division.getRaftLog().getEntries(index + 1, Long.MAX_VALUE)) {
        if (header.getLogEntryBodyCase() == LogEntryProto.LogEntryBodyCase.CONFIGURATIONENTRY) {
          headers.add(header);
        }
      }
      return headers;
    } catch (IndexOutOfBoundsException purged) {
      return null;
    }
  }
}
