package io.tidemark.raftcore.snapshot;

import io.tidemark.mvcc.model.AppliedPosition;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots that Ratis knows of.
 *
 * <p>Checkpoints are built elsewhere and moved in when published. Ratis replaces the whole
 * directory when it installs a snapshot; a checkpoint that is published just then fails to move, or
 * lands in a directory that is about to go, and is made again later. The newest two stay: the
 * newest is what followers get, and the log is kept from the one before it. So does what is being
 * sent, and the log from there, as {@link SnapshotPins} has it.
 *
 * <p>Threads: start-up and apply, but {@link #publish} and {@link #prune} background and {@link
 * #getLatestSnapshot} any (it is asked for on every turn of every appender). What is the latest
 * changes under this object's lock.
 */
public final class SnapshotStorage implements StateMachineStorage {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotStorage.class);

  private final SnapshotPins pins = new SnapshotPins();
  private volatile @Nullable SnapshotInfo latest;
  private @Nullable Path directory;

  /** A storage that isn't initialized yet. */
  public SnapshotStorage() {}

  @Override
  public void init(RaftStorage raftStorage) throws IOException {
    Path snapshots = raftStorage.getStorageDir().getStateMachineDir().toPath();
    Files.createDirectories(snapshots);
    directory = snapshots;
    deleteLeftovers(snapshots);
  }

  /**
   * Publishes a checkpoint of the store as it stands, so that Ratis replays only what comes after.
   * Older ones stay until {@link #prune}: deleting them can take longer than all of this.
   *
   * @param stagingDir where the checkpoint may be built; deleted before
   */
  public void publishAtStart(CheckpointSource store, Path stagingDir) throws IOException {
    SnapshotFiles.delete(stagingDir);
    AppliedPosition position = store.applied();
    if (position.index() < 0) {
      return;
    }
    Path target = directory().resolve(SnapshotFiles.name(position));
    if (!Files.exists(target)) {
      AppliedPosition checkpointPosition = store.checkpoint(stagingDir);
      target = directory().resolve(SnapshotFiles.name(checkpointPosition));
      Files.move(stagingDir, target);
      position = checkpointPosition;
    }
    latest = toSnapshotInfo(new SnapshotFiles.SnapshotDir(target, position));
  }

  /**
   * Moves a finished checkpoint in and makes it the latest. Thread: background; waits for nobody
   * but the disk, so that neither a busy apply thread nor Ratis can hold it up.
   *
   * @return the index up to which the log may go now: that of the snapshot before, or less if a
   *     follower needs more; or {@link RaftLog#INVALID_LOG_INDEX} when this one isn't newer
   */
  public synchronized long publish(Path checkpoint, AppliedPosition position) throws IOException {
    SnapshotInfo previous = latest;
    if (previous != null && position.index() <= previous.getIndex()) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    Path target = directory().resolve(SnapshotFiles.name(position));
    Files.move(checkpoint, target);
    latest = toSnapshotInfo(new SnapshotFiles.SnapshotDir(target, position));
    if (previous == null) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    long logBytes =
        directorySize(directory().resolveSibling(RaftStorageDirectory.CURRENT_DIR_NAME));
    return pins.purgeableIndex(previous.getIndex(), position.index(), logBytes);
  }

  /** What is being sent to followers. */
  public SnapshotPins pins() {
    return pins;
  }

  /** A snapshot's files, and the index in its name. */
  public record InstalledSnapshot(Path directory, long index) {}

  /** The snapshot that Ratis has just put here. */
  public synchronized InstalledSnapshot loadInstalled() throws IOException {
    SnapshotFiles.SnapshotDir newest = SnapshotFiles.list(directory()).get(0);
    latest = toSnapshotInfo(newest);
    return new InstalledSnapshot(newest.directory(), newest.position().index());
  }

  /** Bytes of all files below a directory; those that go or are renamed meanwhile may be missed. */
  public static long directorySize(Path directory) {
    File[] children = directory.toFile().listFiles();
    return children == null
        ? 0
        : Stream.of(children)
            .mapToLong(
                child -> child.isDirectory() ? directorySize(child.toPath()) : child.length())
            .sum();
  }

  /** Deletes all but the newest two and what is being sent. Any thread. */
  public void prune() {
    try {
      for (SnapshotFiles.SnapshotDir old :
          SnapshotFiles.list(directory()).stream().skip(2).toList()) {
        if (!pins.isPinned(old.position().index())) {
          SnapshotFiles.delete(old.directory());
        }
      }
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("path", directory).setCause(e).log("failed to remove old snapshots");
    }
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return latest;
  }

  @Override
  public void format() {
    // Ratis makes the directory; there is nothing to write into it.
  }

  @Override
  public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {
    // prune() does, off the apply thread.
  }

  private Path directory() {
    return Objects.requireNonNull(directory, "not initialized");
  }

  private static SnapshotInfo toSnapshotInfo(SnapshotFiles.SnapshotDir snapshot)
      throws IOException {
    List<FileInfo> files =
        SnapshotFiles.filesOf(snapshot.directory()).stream()
            .map(f -> new FileInfo(f, null))
            .toList();
    return new FileListSnapshotInfo(
        files, TermIndex.valueOf(snapshot.position().term(), snapshot.position().index()));
  }

  /** What interrupted installs left: half received snapshots, and directories moved aside. */
  private static void deleteLeftovers(Path snapshots) throws IOException {
    Path group = Objects.requireNonNull(snapshots.getParent());
    try (Stream<Path> children = Files.list(group)) {
      for (Path child : children.toList()) {
        String name = child.getFileName().toString();
        if (Files.isDirectory(child)
            && (name.equals("tmp") || name.startsWith(snapshots.getFileName() + ".tmp"))) {
          SnapshotFiles.delete(child);
        }
      }
    }
  }

  /** Deletes what other attempts to send a snapshot have left beside the one that goes on. */
  public static void deleteOtherTransfers(Path currentTransfer) throws IOException {
    try (Stream<Path> attempts = Files.list(Objects.requireNonNull(currentTransfer.getParent()))) {
      for (Path attempt : attempts.toList()) {
        if (!attempt.equals(currentTransfer)) {
          SnapshotFiles.delete(attempt);
        }
      }
    }
  }

  /** Ratis's default place, written out because the default is only assumed when this is null. */
  @Override
  public @Nullable File getSnapshotDir() {
    return null;
  }
}
