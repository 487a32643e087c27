package io.tidemark.raftcore.ratis;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.raftcore.ratis.config.RatisProperties;
import io.tidemark.raftcore.ratis.log.TornWriteRepair;
import io.tidemark.raftcore.ratis.rpc.ShadedByteStrings;
import io.tidemark.raftcore.ratis.transport.PeerNameResolverProvider;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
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
 * The log of a member that doesn't run: it can be read, and replaced by the beginning of another
 * one. Holds the lock that a running member would hold. One thread; blocks on the disk.
 */
public final class OfflineLog implements AutoCloseable {
  private final RaftStorageImpl storage;

  /** What is told of each entry. */
  public interface EntryVisitor {
    /** An entry with commands, as it was submitted. */
    void onCommandEntry(long term, long index, ByteString entry);

    /** An entry of Ratis's own. */
    void onRatisEntry(long term, long index);
  }

  private OfflineLog(RaftStorageImpl storage) {
    this.storage = storage;
  }

  /**
   * Opens a log; an empty one if the directory is new.
   *
   * @param raftDir Ratis's directory
   * @throws IOException if the member runs, or the directory can't be used
   */
  public static OfflineLog open(Path raftDir, long clusterId) throws IOException {
    Path groupDir = raftDir.resolve(RatisNode.group(clusterId).toString());
    Path current = groupDir.resolve(RaftStorageDirectory.CURRENT_DIR_NAME);
    if (Files.isSymbolicLink(current) && !Files.exists(current.resolve("raft-meta"))) {
      // Ratis would format the storage.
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
   * Cuts off a last record that was never written whole, as the start of a member does; {@link
   * #read} would refuse it.
   *
   * @param appliedIndex the store's position
   */
  public void repairTornWrite(long appliedIndex) throws IOException {
    TornWriteRepair.repair(storage, appliedIndex);
  }

  /** Reads all entries, in their order. */
  public void read(EntryVisitor visitor) throws IOException {
    for (LogSegmentPath segment : LogSegmentPath.getLogSegmentPaths(storage)) {
      LogSegment.readSegmentFile(
          segment.getPath().toFile(),
          segment.getStartEnd(),
          SizeInBytes.valueOf(RatisProperties.MAX_RECORD_BYTES),
          CorruptionPolicy.EXCEPTION,
          null,
          entry -> visit(entry, visitor));
    }
  }

  private static void visit(LogEntryProto entry, EntryVisitor visitor) {
    if (entry.hasStateMachineLogEntry()) {
      ByteString bytes = ShadedByteStrings.fromRatis(entry.getStateMachineLogEntry().getLogData());
      visitor.onCommandEntry(entry.getTerm(), entry.getIndex(), bytes);
    } else {
      visitor.onRatisEntry(entry.getTerm(), entry.getIndex());
    }
  }

  /**
   * Drops all entries; the log goes on behind a position, with one member. The term and the vote
   * stay. Durable when this returns; after a failure on the way the log is as it was, or empty with
   * the configuration that it had.
   */
  public void resetToSingleMember(AppliedPosition position, long memberId) throws IOException {
    List<LogSegmentPath> segments = LogSegmentPath.getLogSegmentPaths(storage);
    for (LogSegmentPath segment : segments) {
      Files.delete(segment.getPath());
    }
    String peerId = RatisNode.peerId(memberId);
    RaftPeer peer =
        RaftPeer.newBuilder()
            .setId(peerId)
            .setAddress(PeerNameResolverProvider.sharedTarget(peerId))
            .build();
    storage.writeRaftConfiguration( // which only logs a failure
        LogEntryProto.newBuilder()
            .setTerm(position.term())
            .setIndex(position.index())
            .setConfigurationEntry(
                RaftConfigurationProto.newBuilder().addPeers(peer.getRaftPeerProto()))
            .build());
    RaftConfiguration written = storage.readRaftConfiguration();
    if (written == null
        || written.getLogEntryIndex() != position.index()
        || written.getPeer(RaftPeerId.valueOf(peerId)) == null) {
      throw new IOException("the configuration in " + storage + " can't be written");
    }
    RaftStorage publicStorage = storage; // the class of its directory is not public
    DurableFiles.fsyncDirectory(publicStorage.getStorageDir().getCurrentDir().toPath());
  }

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
