package io.tidemark.backup;

import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.backup.storage.ObjectStore;
import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.member.bootstrap.OfflineBackup;
import io.tidemark.member.bootstrap.RestoredDataDir;
import io.tidemark.member.config.RaftConfigMapper;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.RecoveryAdvice;
import io.tidemark.member.monitor.ArchiveMemory;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbLibrary;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Offline operations on snapshot files, like {@code etcdutl snapshot}: status, verify, save, and
 * restore into the data directory of an initial member. All methods block on disk I/O.
 */
public final class SnapshotRestore {
  /**
   * The directory within a new data directory that holds the temporary files of a restore from an
   * archive.
   */
  public static final String SCRATCH_DIRECTORY = "archive.restoring";

  private SnapshotRestore() {}

  /**
   * The options for restoring one initial member of a new cluster.
   *
   * @param file a snapshot file, or a member's database file
   * @param flags the member's bootstrap flags: name, data directory, initial cluster, cluster token
   *     and advertised peer URLs
   * @param verifyHash whether the file must end with a valid hash of its contents
   * @param bumpRevision the amount to add to the revision
   * @param markCompacted whether to mark all revisions up to the new one as compacted
   * @param pendingBump the bump that the cluster makes when it starts, or null for none
   */
  public record RestoreOptions(
      Path file,
      List<String> flags,
      boolean verifyHash,
      long bumpRevision,
      boolean markCompacted,
      @Nullable PendingBump pendingBump) {
    public RestoreOptions {
      flags = List.copyOf(flags);
    }
  }

  /** Is told of the progress of a restore, on the calling thread. */
  public interface Progress {
    /** Reports that a further {@code bytes} of the file are done. The last call has none left. */
    void advance(long bytes, long remainingBytes);
  }

  /** The restored data directory, with its IDs and revisions. */
  public record RestoreResult(
      Path dataDirectory, long memberId, long clusterId, long revision, long compactRevision) {}

  /**
   * Reads the entire file and returns its summary.
   *
   * @throws IOException with a user-facing message, if the file is unreadable or corrupt
   */
  public static FileStatus status(Path file) throws IOException {
    try (SnapshotFileReader snapshot =
        SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.IF_PRESENT)) {
      return snapshot.status();
    }
  }

  /**
   * Verifies the integrity hash of a snapshot file without interpreting its contents.
   *
   * @throws IOException with a user-facing message, if the file is unreadable or corrupt
   */
  public static void verify(Path file) throws IOException {
    SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.REQUIRED).close();
  }

  /**
   * Writes a snapshot file from the data directory of a stopped member; see {@link OfflineBackup}.
   *
   * @param scratchParent the directory in which a temporary copy of the data directory is made
   * @return the revision and the last Raft log entry of the snapshot, as text for the user
   * @throws IOException with a user-facing message, if the data directory is unreadable or corrupt
   */
  public static String save(Path dataDirectory, Path scratchParent, OutputStream out)
      throws IOException {
    Path libraries = Files.createTempDirectory(scratchParent, "tidemark-");
    try {
      RocksDbLibrary.load(libraries);
    } finally {
      Files.delete(libraries);
    }
    try {
      OfflineBackup.Result saved =
          OfflineBackup.write(
              dataDirectory,
              scratchParent,
              view -> SnapshotFileWriter.measure(view, () -> {}).writeWithChecksum(view, out));
      return "revision %d, last log entry: term %d, index %d"
          .formatted(saved.revision(), saved.term(), saved.index());
    } catch (UncheckedIOException | StorageException e) {
      throw new IOException(
          "cannot read " + dataDirectory + ": " + RecoveryAdvice.forFailure(e), e);
    }
  }

  /**
   * Creates the data directory of one initial member. Members restored from the same file with the
   * same initial cluster have identical stores.
   *
   * @throws IOException with a user-facing message, if the file is unreadable or corrupt or the
   *     data directory or WAL directory is not empty
   * @throws IllegalArgumentException if the flags are invalid; the message lists one error per line
   */
  public static RestoreResult restore(RestoreOptions options) throws IOException {
    return restore(options, (bytes, remainingBytes) -> {});
  }

  /** Like {@link #restore(RestoreOptions)}, and reports the progress. */
  public static RestoreResult restore(RestoreOptions options, Progress progress)
      throws IOException {
    return restore(options, newMemberConfig(options.flags()), progress);
  }

  /**
   * Restores a snapshot file for a starting member whose data directory has no member yet.
   *
   * @param bump the bump that the cluster makes when it starts, or null to keep the history
   */
  public static RestoreResult restore(
      Path file, RaftMemberConfig member, @Nullable PendingBump bump) throws IOException {
    return restore(
        new RestoreOptions(file, List.of(), true, 0, bump != null, bump),
        member,
        (bytes, remainingBytes) -> {});
  }

  private static RestoreResult restore(
      RestoreOptions options, RaftMemberConfig raftConfig, Progress progress) throws IOException {
    Path dataDir = raftConfig.dataDirectory();
    SnapshotFileReader.HashCheck hashMode =
        options.verifyHash()
            ? SnapshotFileReader.HashCheck.REQUIRED
            : SnapshotFileReader.HashCheck.IGNORED;
    long size = Files.size(options.file());
    AtomicLong remaining = new AtomicLong(size);
    progress.advance(0, size);
    try (SnapshotFileReader file = SnapshotFileReader.open(options.file(), hashMode)) {
      PendingBump bump = options.pendingBump();
      if (bump != null) {
        long compacted = MetaBucket.compactRevision(file.bbolt());
        bump.check(
            SnapshotRestorer.lastRevision(file.bbolt(), compacted), System.currentTimeMillis());
      }
      RocksDbLibrary.load(dataDir);
      SnapshotRestorer.Options changes =
          new SnapshotRestorer.Options(
              options.bumpRevision(),
              options.markCompacted(),
              bump,
              bytes -> progress.advance(bytes, remaining.addAndGet(-bytes)));
      SnapshotRestorer.Result result =
          RestoredDataDir.create(
              raftConfig,
              changes.level(file),
              (store, initialCluster, contents) ->
                  SnapshotRestorer.restore(
                      file, store, raftConfig.mvccLimits(), initialCluster, changes, contents));
      // The rest of the file is page headers and free space.
      progress.advance(remaining.get(), 0);
      return new RestoreResult(
          dataDir,
          raftConfig.memberId(),
          raftConfig.clusterId(),
          result.revision(),
          result.compactRevision());
    }
  }

  /**
   * Checks the flags and the directories of a restore, and returns the data directory. Throws as
   * {@link #restore(RestoreOptions)} does.
   */
  public static Path checkDataDirectory(List<String> flags) throws IOException {
    return newMemberConfig(flags).dataDirectory();
  }

  /** Lets a restored member notice if the archive that it came from has vanished. */
  public static void recordArchive(Path dataDirectory, String url, String timeline)
      throws IOException {
    ArchiveMemory.recordOrigin(dataDirectory, ObjectStore.normalize(url), timeline);
  }

  /**
   * Recreates the store from which {@link SnapshotFileWriter#measureForReplay} wrote a file, so
   * that the following log entries apply as they did in its cluster.
   */
  public static void loadForReplay(Path file, Path store, MvccLimits limits) throws IOException {
    try (SnapshotFileReader snapshot =
        SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.REQUIRED)) {
      SnapshotRestorer.restoreForReplay(snapshot, store, limits);
    }
  }

  private static RaftMemberConfig newMemberConfig(List<String> flags) throws IOException {
    MemberConfig config =
        switch (MemberConfigReader.read(flags.toArray(String[]::new), Map.of())) {
          case ConfigResult.Valid(MemberConfig valid, _) -> valid;
          case ConfigResult.Invalid(List<String> errors, _) ->
              throw new IllegalArgumentException(String.join("\n", errors));
          case ConfigResult.Help _ ->
              throw new IllegalArgumentException("--help is not a valid restore flag");
          case ConfigResult.Version _ ->
              throw new IllegalArgumentException("--version is not a valid restore flag");
        };
    RaftMemberConfig raftConfig =
        RaftConfigMapper.map(config, RaftConfigMapper.memoryBudget(config.limits()), null);
    requireEmpty("data-dir", raftConfig.dataDirectory());
    Path walDir = raftConfig.wal().directory();
    if (walDir != null) {
      requireEmpty("wal-dir", walDir);
    }
    return raftConfig;
  }

  private static void requireEmpty(String flag, Path directory) throws IOException {
    if (!Files.exists(directory)) {
      return;
    }
    // A new ext4 file system has lost+found at its mount point.
    try (Stream<Path> children = Files.list(directory)) {
      if (children.anyMatch(
          child ->
              !child.endsWith(RestoredDataDir.STAGING_DIRECTORY)
                  && !child.endsWith(SCRATCH_DIRECTORY)
                  && !child.endsWith("lost+found"))) {
        throw new IOException(
            flag
                + " \""
                + directory
                + "\" not empty or could not be read; it has files, so move it aside or give another directory");
      }
    }
  }
}
