package io.tidemark.raftcore.ratis.log;

import io.tidemark.raftcore.CorruptDataException;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.snapshot.SnapshotStorage;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.concurrent.atomic.LongAdder;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports statistics of this member's Raft log: size, start index and entries replayed at startup.
 * Thread-safe.
 */
public final class DivisionLog {
  private static final Logger LOG = LoggerFactory.getLogger(DivisionLog.class);

  /** The file in which Ratis stores the term and the vote. */
  private static final String META_FILE = "raft-meta";

  private final RaftServer.Division division;
  private final SnapshotStorage snapshots;
  private final Path logDir;
  private final LongAdder writtenBytes = new LongAdder();
  private volatile long entriesToReplay;
  private volatile long lastIndexAtStart;

  /**
   * Creates the view of a log that is not open yet.
   *
   * @param groupDir Ratis's storage directory for the Raft group
   */
  public DivisionLog(RaftServer.Division division, SnapshotStorage snapshots, Path groupDir) {
    this.division = division;
    this.snapshots = snapshots;
    this.logDir = groupDir.resolve(RaftStorageDirectory.CURRENT_DIR_NAME);
  }

  /** Opens the Ratis log. */
  public interface Opener {
    void run() throws IOException;
  }

  /**
   * Opens the log and records how many entries have to be replayed into the store.
   *
   * <p>Opening the log also joins the Raft group, so a leader may append entries before they can be
   * counted here, especially in a single-member cluster. Entries of a term above the persisted term
   * must be new, and are excluded.
   */
  public void open(Opener opener) throws IOException {
    long persistedTerm = readPersistedTerm();
    opener.run();
    RaftLog log = division.getRaftLog();
    TermIndex last = log.getLastEntryTermIndex();
    while (last != null && last.getTerm() > persistedTerm) {
      last = log.getTermIndex(last.getIndex() - 1); // null before the first entry
    }
    long snapshotIndex = snapshotIndex();
    lastIndexAtStart = last == null ? snapshotIndex : Math.max(snapshotIndex, last.getIndex());
    entriesToReplay = lastIndexAtStart - snapshotIndex;
    LOG.atInfo()
        .addKeyValue("local-member-id", division.getId())
        .addKeyValue("log-start-index", startIndex())
        .addKeyValue("snapshot-index", snapshotIndex)
        .addKeyValue("entries-to-replay", entriesToReplay)
        .addKeyValue("size-bytes", bytes())
        .log("opened Raft log");
  }

  /** Returns the last index of the log or the snapshot when the log was opened, or -1. */
  public long lastIndexAtStart() {
    return lastIndexAtStart;
  }

  public void recordWrite(long bytes) {
    writtenBytes.add(bytes);
  }

  /** Registers the gauges of the log. The written bytes exclude preallocation. */
  public void registerGauges(SnapshotMetrics metrics) {
    metrics.gauge("tidemark_raft_log_bytes", this::bytes);
    metrics.gauge("etcd_disk_wal_write_bytes_total", writtenBytes::sum);
    metrics.gauge("tidemark_raft_log_start_index", this::startIndex);
    metrics.gauge("tidemark_raft_replayed_entries", () -> entriesToReplay);
    metrics.gauge("tidemark_snapshot_index", this::snapshotIndex);
  }

  private long bytes() {
    return SnapshotStorage.directorySize(logDir);
  }

  private long startIndex() {
    return division.getRaftLog().getStartIndex();
  }

  private long snapshotIndex() {
    SnapshotInfo latest = snapshots.getLatestSnapshot();
    return latest == null ? -1 : latest.getIndex();
  }

  /** Returns the term in the metadata file, or -1 if there is no file. */
  private long readPersistedTerm() throws IOException {
    Path meta = logDir.resolve(META_FILE);
    if (!Files.exists(meta)) {
      return -1;
    }
    Properties properties = new Properties();
    try (Reader reader = Files.newBufferedReader(meta)) {
      properties.load(reader);
    }
    String term = properties.getProperty("term", "");
    if (!term.matches("\\d{1,18}") || !properties.containsKey("votedFor")) {
      throw new CorruptDataException(meta + " is missing the term or the vote");
    }
    return Long.parseLong(term);
  }
}
