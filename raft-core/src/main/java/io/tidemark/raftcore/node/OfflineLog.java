package io.tidemark.raftcore.node;

import com.google.protobuf.ByteString;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.ratis.configuration.ConfigurationEntries;
import io.tidemark.raftcore.ratis.log.TornWriteRepair;
import io.tidemark.raftcore.ratis.replication.AppliedPositionFile;
import io.tidemark.raftcore.ratis.replication.LeaderHistory;
import io.tidemark.raftcore.ratis.workaround.HardStateWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.server.storage.StorageImplUtils;
import org.apache.ratis.util.SizeInBytes;

/**
 * Gives access to the Raft log of a stopped member, to read it or to reset it for a new cluster.
 * Holds the same storage lock as a running member. Not thread-safe; blocks on disk I/O.
 */
public final class OfflineLog implements AutoCloseable {
  private final Path directory;
  private final RaftStorageImpl storage;

  /** Receives the entries of the log in order. */
  public interface EntryVisitor {
    /** Called for an entry that contains commands, with the bytes that were submitted. */
    void onCommandEntry(long term, long index, ByteString entry);

    /** Called for an entry without commands, such as a leader's first one. */
    void onEmptyEntry(long term, long index);
  }

  private OfflineLog(Path directory, RaftStorageImpl storage) {
    this.directory = directory;
    this.storage = storage;
  }

  /**
   * Opens and locks the log, creating an empty one if the directory is new.
   *
   * @param directory the member directory
   * @throws IOException if the member is running or the directory is unusable
   */
  public static OfflineLog open(Path directory, long clusterId) throws IOException {
    Path groupDir = LogLayout.groupDirectory(directory, clusterId);
    Path current = groupDir.resolve(RaftStorageDirectory.CURRENT_DIR_NAME);
    if (Files.isSymbolicLink(current) && !Files.exists(current.resolve("raft-meta"))) {
      // Fail here, because Ratis would take the missing log for a new one and initialize empty
      // storage.
      throw new IOException(
          "the Raft log is missing from its --wal-dir: " + Files.readSymbolicLink(current));
    }
    HardStateWriter.initialize(current);
    RaftStorageImpl storage =
        StorageImplUtils.newRaftStorage(
            groupDir.toFile(),
            SizeInBytes.valueOf(0),
            RaftStorage.StartupOption.RECOVER,
            CorruptionPolicy.EXCEPTION);
    storage.initialize();
    return new OfflineLog(directory, storage);
  }

  /**
   * Truncates a torn write at the end of the log, as a member does at startup. Without the repair,
   * {@link #read} fails on a torn record.
   *
   * @param appliedIndex the store's applied index
   */
  public void repairTornWrite(long appliedIndex) throws IOException {
    TornWriteRepair.repair(storage, appliedIndex);
  }

  /** Passes all entries to the visitor in index order. */
  public void read(EntryVisitor visitor) throws IOException {
    for (LogSegmentPath segment : LogSegmentPath.getLogSegmentPaths(storage)) {
      LogSegment.readSegmentFile(
          segment.getPath().toFile(),
          segment.getStartEnd(),
          SizeInBytes.valueOf(RaftLimits.MAX_RECORD_BYTES),
          CorruptionPolicy.EXCEPTION,
          null,
          entry -> visit(entry, visitor));
    }
  }

  private static void visit(LogEntryProto entry, EntryVisitor visitor) {
    ByteString bytes = ConfigurationEntries.command(entry);
    if (!bytes.isEmpty()) {
      visitor.onCommandEntry(entry.getTerm(), entry.getIndex(), bytes);
    } else {
      visitor.onEmptyEntry(entry.getTerm(), entry.getIndex());
    }
  }

  /** Forgets which member led each term and what was applied, for a timeline that reuses terms. */
  public void deleteHistory() throws IOException {
    Files.deleteIfExists(directory.resolve(LeaderHistory.FILE_NAME));
    Files.deleteIfExists(directory.resolve(AppliedPositionFile.FILE_NAME));
  }

  /**
   * Deletes all entries, after which the log continues at the end of the store. Keeps the term and
   * the vote. The change is durable on return. Segments that a failure leaves behind end before the
   * store, so the next start discards them.
   */
  public void deleteEntries() throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    for (LogSegmentPath segment : segments) {
      Files.delete(segment.getPath());
    }
    // Upcast, because RaftStorageImpl.getStorageDir() returns a non-public type.
    RaftStorage publicStorage = storage;
    Path current = publicStorage.getStorageDir().getCurrentDir().toPath();
    DurableFiles.fsyncDirectory(DurableFiles.createDirectories(current)); // the log may be new
  }

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
