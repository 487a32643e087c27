package io.tidemark.raftcore.snapshot;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.CheckpointSource;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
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
 * Manages Ratis's snapshot directory.
 *
 * <p>Checkpoints are built elsewhere and moved into the directory when they are published. Ratis
 * replaces the whole directory when it installs a snapshot; a checkpoint that is published at that
 * moment either fails to move or is deleted with the old directory, and a later one replaces it.
 *
 * <p>Only the newest snapshot is retained, because each holds files that the store has deleted.
 * Snapshots in {@link SnapshotPins}, and the log after them, are retained too. Neither publishing
 * nor pruning is fsynced: the store is durable up to every checkpoint, and each start publishes a
 * new one.
 *
 * <p>{@link #publish} and {@link #prune} run on the background thread. {@link #getLatestSnapshot}
 * is thread-safe, and is called in every iteration of every appender. The other methods run at
 * startup or on the apply thread. Changes of the latest snapshot are guarded by this object's lock.
 */
public final class SnapshotStorage implements StateMachineStorage {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotStorage.class);

  private final SnapshotPins pins = new SnapshotPins();
  private volatile @Nullable SnapshotInfo latest;
  private volatile SnapshotFiles.@Nullable SnapshotDir latestDir;
  private @Nullable Path directory;

  /** Creates a storage that is usable after {@link #init}. */
  public SnapshotStorage() {}

  @Override
  public void init(RaftStorage raftStorage) throws IOException {
    Path snapshots = raftStorage.getStorageDir().getStateMachineDir().toPath();
    // This also makes the directories durable that Ratis has created for the log.
    DurableFiles.createDirectories(snapshots);
    directory = snapshots;
    deleteLeftovers(snapshots);
  }

  /**
   * Publishes a checkpoint of the current store, so that Ratis replays only later entries. First
   * deletes the snapshots that the store includes, which may be what has filled the disk.
   *
   * @param stagingDir the directory in which the checkpoint is built; deleted first
   */
  public void publishAtStart(CheckpointSource store, Path stagingDir) throws IOException {
    SnapshotFiles.delete(stagingDir);
    if (store.applied().index() < 0) {
      return;
    }
    for (SnapshotFiles.SnapshotDir old : SnapshotFiles.list(directory())) {
      if (old.position().index() <= store.applied().index()) {
        SnapshotFiles.delete(old.directory());
      }
    }
    LogPosition position = store.checkpoint(stagingDir);
    Path target = directory().resolve(SnapshotFiles.name(position));
    Files.move(stagingDir, target);
    setLatest(new SnapshotFiles.SnapshotDir(target, position));
  }

  /**
   * Moves a finished checkpoint into the snapshot directory and makes it the latest snapshot.
   * Called on the background thread; does not wait for the apply thread or for Ratis.
   *
   * @param maxPinnedLogBytes the size above which the log is retained for no follower
   * @return the index up to which the log may be purged: that of the previous snapshot, or less if
   *     a follower needs more; {@link RaftLog#INVALID_LOG_INDEX} if there is no previous snapshot
   *     or the checkpoint is older
   */
  public synchronized long publish(Path checkpoint, LogPosition position, long maxPinnedLogBytes)
      throws IOException {
    SnapshotInfo previous = latest;
    if (previous != null && position.index() < previous.getIndex()) {
      SnapshotFiles.delete(checkpoint);
      return RaftLog.INVALID_LOG_INDEX;
    }
    String suffix =
        previous != null && position.index() == previous.getIndex()
            ? "-" + Long.toHexString(ThreadLocalRandom.current().nextLong())
            : "";
    Path target = directory().resolve(SnapshotFiles.name(position) + suffix);
    Files.move(checkpoint, target);
    setLatest(new SnapshotFiles.SnapshotDir(target, position));
    if (previous == null) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    Path log = directory().resolveSibling(RaftStorageDirectory.CURRENT_DIR_NAME);
    long logBytes = directorySize(log);
    if (logBytes > maxPinnedLogBytes) {
      pins.releaseAll(); // a slow follower must not fill this member's disk
    }
    return pins.purgeableIndex(previous.getIndex(), position.index(), logBytes);
  }

  /** Returns the pins of the snapshots that are being sent to followers. */
  public SnapshotPins pins() {
    return pins;
  }

  /** Fsyncs the files and directories of a received snapshot, before Ratis renames it. */
  public void fsyncReceived() throws IOException {
    try (Stream<Path> tree =
        Files.walk(directory().resolveSibling(RaftStorageDirectory.TMP_DIR_NAME))) {
      for (Path path : tree.toList()) {
        if (Files.isDirectory(path)) {
          DurableFiles.fsyncDirectory(path);
        } else {
          DurableFiles.fsyncFile(path);
        }
      }
    }
  }

  /** Makes the snapshot that Ratis has just installed the latest one, and returns it. */
  public synchronized SnapshotFiles.SnapshotDir loadInstalled() throws IOException {
    SnapshotFiles.SnapshotDir newest = SnapshotFiles.list(directory()).get(0);
    setLatest(newest);
    return newest;
  }

  /**
   * Returns the total size in bytes of the files under a directory. Files that are concurrently
   * deleted or renamed may be missed.
   */
  public static long directorySize(Path directory) {
    File[] children = directory.toFile().listFiles();
    return children == null
        ? 0
        : Stream.of(children)
            .mapToLong(
                child -> child.isDirectory() ? directorySize(child.toPath()) : child.length())
            .sum();
  }

  /** Deletes the snapshots that the latest one has replaced, unless they are pinned. */
  void prune() {
    SnapshotFiles.SnapshotDir kept = Objects.requireNonNull(latestDir);
    try {
      for (SnapshotFiles.SnapshotDir old : SnapshotFiles.list(directory())) {
        long index = old.position().index(); // higher if it is being installed
        if (!old.equals(kept) && index <= kept.position().index() && !pins.isPinned(index)) {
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
    // Ratis creates the directory, and it needs no initial content.
  }

  @Override
  public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) {
    // prune() deletes old snapshots instead, off the apply thread.
  }

  private Path directory() {
    return Objects.requireNonNull(directory, "not initialized");
  }

  private void setLatest(SnapshotFiles.SnapshotDir snapshot) throws IOException {
    List<FileInfo> files =
        SnapshotFiles.filesOf(snapshot.directory()).stream()
            .map(f -> new FileInfo(f, null))
            .toList();
    latestDir = snapshot;
    latest =
        new FileListSnapshotInfo(
            files, TermIndex.valueOf(snapshot.position().term(), snapshot.position().index()));
  }

  /**
   * Deletes the leftovers of interrupted installs: partially received snapshots and renamed
   * snapshot directories.
   */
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

  /** Deletes the temporary directories of all snapshot transfers except the current one. */
  public static void deleteOtherTransfers(Path currentTransfer) throws IOException {
    try (Stream<Path> attempts = Files.list(Objects.requireNonNull(currentTransfer.getParent()))) {
      for (Path attempt : attempts.toList()) {
        if (!attempt.equals(currentTransfer)) {
          SnapshotFiles.delete(attempt);
        }
      }
    }
  }

  /** Returns null, which makes Ratis use its default snapshot directory. */
  @Override
  public @Nullable File getSnapshotDir() {
    return null;
  }
}
