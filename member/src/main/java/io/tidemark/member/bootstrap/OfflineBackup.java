package io.tidemark.member.bootstrap;

import io.tidemark.common.log.LogPosition;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.member.datadir.StorageOpener;
import io.tidemark.member.datadir.WalDirectory;
import io.tidemark.member.store.LocalReplica;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.node.OfflineLog;
import io.tidemark.raftcore.snapshot.SnapshotFiles;
import io.tidemark.statemachine.cluster.InitialCluster;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Provides the contents for a backup from the data directory of a stopped member, without a leader
 * and without authentication. The data directory is not modified: the Raft log is replayed into a
 * copy of the store.
 *
 * <p>Runs on the calling thread and blocks on disk I/O.
 */
public final class OfflineBackup {
  private OfflineBackup() {}

  /**
   * Describes a finished backup.
   *
   * @param revision the latest revision
   * @param term the term of the last log entry
   * @param index the index of the last log entry
   */
  public record Result(long revision, long term, long index) {}

  /** Writes the backup itself. */
  @FunctionalInterface
  public interface ViewWriter {
    /** Writes the contents of {@code view}, which is valid only during the call. */
    void write(ReadView view) throws IOException;
  }

  /**
   * Passes the store, with all entries of the log applied, to {@code writer}.
   *
   * @param scratchParent the parent directory of the temporary copy; SST files are hard-linked if
   *     it is on the same file system as the data directory
   * @throws IOException if the directory holds no member, the member is running, or its files are
   *     incomplete or corrupt
   */
  public static Result write(Path dataDirectory, Path scratchParent, ViewWriter writer)
      throws IOException {
    Path member = dataDirectory.resolve("member");
    MemberMetadata metadata = MetadataFile.open(member).get();
    StorageOpener.requireLog(member, metadata);
    Path scratch = Files.createTempDirectory(scratchParent, "tidemark-backup");
    try {
      Path copy = scratch.resolve("member");
      Path group = LogLayout.groupDirectory(member, metadata.fields().getClusterId());
      try (FileChannel unused = lock(group.resolve("in_use.lock"), member);
          FileChannel unusedToo =
              lock(group.resolve("current").resolve(WalDirectory.LOCK_FILE), member)) {
        copy(member, copy);
      }
      return replayAndWrite(copy, metadata.initialCluster(), writer);
    } finally {
      SnapshotFiles.delete(scratch);
    }
  }

  private static Result replayAndWrite(
      Path member, InitialCluster initialCluster, ViewWriter writer) throws IOException {
    try (OfflineLog log = OfflineLog.open(member, initialCluster.clusterId());
        LocalReplica replica =
            LogReplayer.openStore(member, initialCluster, MvccLimits.offline(), "backup")) {
      LogReplayer.replay(log, replica, 0);
      try (ReadView view = replica.view()) {
        writer.write(view);
        LogPosition last = view.applied();
        return new Result(view.revision(), last.term(), last.index());
      }
    }
  }

  /** Takes a shared lock on a file that a running member locks, if the file exists. */
  private static @Nullable FileChannel lock(Path file, Path member) throws IOException {
    if (Files.notExists(file)) {
      return null;
    }
    FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
    if (channel.tryLock(0, Long.MAX_VALUE, true) == null) {
      channel.close();
      throw new IOException(
          "the member in "
              + member.getParent()
              + " is running; stop it, or use --endpoints instead of --data-dir");
    }
    return channel;
  }

  /** Copies a member directory, following the symbolic link to a separate {@code --wal-dir}. */
  private static void copy(Path from, Path to) throws IOException {
    // Checkpoints share SST files with the store; each is copied to another file system only once.
    Map<Path, Path> firstByName = new HashMap<>();
    try (Stream<Path> tree = Files.walk(from, FileVisitOption.FOLLOW_LINKS)) {
      for (Path source : tree.toList()) {
        Path target = to.resolve(from.relativize(source));
        if (Files.isDirectory(source)) {
          Files.createDirectory(target);
        } else if (source.toString().endsWith(".sst")) {
          Path first = firstByName.putIfAbsent(source.getFileName(), source);
          boolean copied = first != null && Files.isSameFile(first, source);
          linkOrCopy(copied ? to.resolve(from.relativize(first)) : source, target);
        } else if (!source.toString().endsWith(".lock")) {
          // Closing any descriptor of a lock file would release this process's POSIX lock on it.
          Files.copy(source, target);
        }
      }
    }
  }

  private static void linkOrCopy(Path source, Path target) throws IOException {
    try {
      Files.createLink(target, source);
    } catch (FileSystemException | UnsupportedOperationException otherFileSystem) {
      Files.copy(source, target);
    }
  }
}
