package io.tidemark.raftcore.ratis;

import com.google.protobuf.ByteString;
import io.tidemark.raftcore.ratis.configuration.ConfigurationEntries;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;

/**
 * Reads committed entries from the Raft log of a running member. Reading does not keep them from
 * being purged. Thread-safe.
 */
public final class LogReader {
  private final RaftServer.Division division;

  /**
   * A log entry.
   *
   * @param commands the bytes that were submitted; empty for a leader's first entry
   */
  public record Entry(long term, ByteString commands) {}

  LogReader(RaftServer.Division division) {
    this.division = division;
  }

  /** Returns whether the log has the entry at an index. */
  public boolean contains(long index) {
    return division.getRaftLog().getTermIndex(index) != null;
  }

  /**
   * Returns an entry that this member has applied. Blocks on disk I/O unless the entry is recent.
   *
   * @throws IOException if the entry has been purged or cannot be read
   */
  public Entry get(long index) throws IOException {
    LogEntryProto entry = division.getRaftLog().get(index);
    if (entry == null) {
      throw new IOException("entry " + index + " has been purged from the Raft log");
    }
    return new Entry(entry.getTerm(), ConfigurationEntries.command(entry));
  }
}
