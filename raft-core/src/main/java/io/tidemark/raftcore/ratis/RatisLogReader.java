package io.tidemark.raftcore.ratis;

import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.LogReader;
import io.tidemark.raftcore.ratis.configuration.ConfigurationEntries;
import io.tidemark.raftcore.ratis.log.DivisionLog;
import io.tidemark.raftcore.ratis.log.LogFlushTracker;
import io.tidemark.raftcore.ratis.workaround.ElectionControl;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;

/** Implements {@link LogReader} with the log of a Ratis division. */
record RatisLogReader(
    RaftServer.Division division, DivisionLog log, ElectionControl control, LogFlushTracker flushes)
    implements LogReader {
  @Override
  public boolean contains(long index) {
    return division.getRaftLog().getTermIndex(index) != null;
  }

  @Override
  public Entry get(long index) throws IOException {
    LogEntryProto entry = division.getRaftLog().get(index);
    if (entry == null) {
      throw new IOException("entry " + index + " has been purged from the Raft log");
    }
    return new Entry(entry.getTerm(), ConfigurationEntries.command(entry));
  }

  @Override
  public long commitIndex() {
    return division.getRaftLog().getLastCommittedIndex();
  }

  @Override
  public LogPosition lastEntry() {
    return control.lastEntry();
  }

  @Override
  public long lastIndexAtStart() {
    return log.lastIndexAtStart();
  }

  @Override
  public CompletableFuture<Void> flushed() {
    return flushes.completion();
  }
}
