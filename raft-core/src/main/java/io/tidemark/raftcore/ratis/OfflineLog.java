package io.tidemark.raftcore.ratis;

import com.google.protobuf.ByteString;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.common.log.AppliedPosition;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.ratis.log.TornWriteRepair;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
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
  private final RaftStorageImpl storage;

  /** Receives the entries of the log in order. */
  public interface EntryVisitor {
    /** Called for an entry that contains commands, with the bytes that were submitted. */
    void onCommandEntry(long term, long index, ByteString entry);

    /** Called for an internal Ratis entry, such as a configuration entry. */
    void onRatisEntry(long term, long index);
  }

  private OfflineLog(RaftStorageImpl storage) {
    this.storage = storage;
  }

  /**
   * Opens and locks the log, creating an empty one if the directory is new.
   *
   * @param directory the member directory
   * @throws IOException if the member is running or the directory is unusable
   */
  public static OfflineLog open(Path directory, long clusterId) throws IOException {
    Path groupDir = RatisNode.groupDirectory(directory, clusterId);
    Path current = groupDir.resolve(RaftStorageDirectory.CURRENT_DIR_NAME);
    if (Files.isSymbolicLink(current) && !Files.exists(current.resolve("raft-meta"))) {
      // Fail here, because Ratis would take the missing log for a new one and initialize empty
      // storage.
      throw new IOException(
          "the Raft log is missing from its --wal-dir: " + Files.readSymbolicLink(current));
    }
    Files.createDirectories(groupDir);
    RaftStorageImpl storage =
        StorageImplUtils.newRaftStorage(
            groupDir.toFile(),
            SizeInBytes.valueOf(0),
            RaftStorage.StartupOption.RECOVER,
            CorruptionPolicy.EXCEPTION);
    storage.initialize();
    return new OfflineLog(storage);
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
    if (entry.hasStateMachineLogEntry()) {
      ByteString bytes = entry.getStateMachineLogEntry().getLogData();
      visitor.onCommandEntry(entry.getTerm(), entry.getIndex(), bytes);
    } else {
      visitor.onRatisEntry(entry.getTerm(), entry.getIndex());
    }
  }

  /**
   * Deletes all entries and writes a single-member configuration at {@code position}, after which
   * the log continues. Keeps the term and the vote. The change is durable on return. Segments that
   * a failure leaves behind end before the store, so the next start discards them.
   */
  public void resetToSingleMember(AppliedPosition position, long memberId) throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    for (LogSegmentPath segment : segments) {
      Files.delete(segment.getPath());
    }
    RaftPeer peer = RatisGroup.peer(memberId, RaftPeerRole.FOLLOWER);
    // Ratis only logs a failure of this write, so the result is read back below.
    storage.writeRaftConfiguration(
        LogEntryProto.newBuilder()
            .setTerm(position.term())
            .setIndex(position.index())
            .setConfigurationEntry(
                RaftConfigurationProto.newBuilder().addPeers(peer.getRaftPeerProto()))
            .build());
    RaftConfiguration written = storage.readRaftConfiguration();
    if (written == null
        || written.getLogEntryIndex() != position.index()
        || written.getPeer(peer.getId()) == null) {
      throw new IOException("failed to write the Raft configuration in " + storage);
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
