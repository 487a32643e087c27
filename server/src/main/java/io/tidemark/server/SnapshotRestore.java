package io.tidemark.server;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.raftcore.bootstrap.OfflineBackup;
import io.tidemark.raftcore.bootstrap.RestoredDataDir;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.datadir.RecoveryAdvice;
import io.tidemark.server.preflight.NativeLibraryLoader;
import io.tidemark.statemachine.backup.SnapshotFileReader;
import io.tidemark.statemachine.backup.SnapshotRestorer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What can be done with a snapshot file without a running member: look at it, and make a founder's
 * data directory out of it. Blocks on the disk.
 */
public final class SnapshotRestore {
  private SnapshotRestore() {}

  /**
   * What a file holds.
   *
   * @param hash CRC-32C of all names of buckets, keys and values, unsigned
   * @param revision of the last entry
   * @param totalKeys keys that exist at that revision
   * @param totalSize bytes of all pages
   * @param version etcd's storage version; empty if the file has none
   */
  public record FileStatus(
      long hash, long revision, long totalKeys, long totalSize, String version) {}

  /**
   * A founder to be.
   *
   * @param file a snapshot, or a member's data file
   * @param flags the member's flags that found the cluster: name, data directory, initial cluster,
   *     token, advertised peer URLs
   * @param verifyHash whether the file must end with the digest of what is before
   * @param bumpRevision added to the revision
   * @param markCompacted whether everything up to the new revision is compacted
   */
  public record RestoreOptions(
      Path file, List<String> flags, boolean verifyHash, long bumpRevision, boolean markCompacted) {
    public RestoreOptions {
      flags = List.copyOf(flags);
    }
  }

  /** A founder's data directory, and what is in it. */
  public record RestoreResult(
      Path dataDirectory, long memberId, long clusterId, long revision, long compactRevision) {}

  /**
   * Reads a whole file.
   *
   * @throws IOException if it can't be read or is no good; the message is for the user
   */
  public static FileStatus status(Path file) throws IOException {
    try (SnapshotFileReader snapshot =
        SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.IF_PRESENT)) {
      SnapshotFileReader.Status status = snapshot.status();
      return new FileStatus(
          status.hash(),
          status.revision(),
          status.totalKeys(),
          status.totalSize(),
          status.version());
    }
  }

  /**
   * Makes sure that a snapshot is whole, without looking at what it holds.
   *
   * @throws IOException as above
   */
  public static void verify(Path file) throws IOException {
    SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.REQUIRED).close();
  }

  /**
   * Writes a snapshot file from the data directory of a stopped member; see {@link OfflineBackup}.
   *
   * @param scratchParent where a temporary copy of the data directory is made
   * @return the position of the backup, as text for the user
   * @throws IOException as above
   */
  public static String save(Path dataDirectory, Path scratchParent, OutputStream out)
      throws IOException {
    Path libraries = Files.createTempDirectory(scratchParent, "tidemark-");
    try {
      NativeLibraryLoader.load(libraries);
    } finally {
      Files.delete(libraries);
    }
    try {
      OfflineBackup.Result saved = OfflineBackup.write(dataDirectory, scratchParent, out);
      return "revision %d, last log entry: term %d, index %d"
          .formatted(saved.revision(), saved.term(), saved.index());
    } catch (UncheckedIOException | StorageException e) {
      throw new IOException(
          "cannot read " + dataDirectory + ": " + RecoveryAdvice.forFailure(e), e);
    }
  }

  /**
   * Makes the data directory of one founder. The same file and cluster give the other founders
   * equal stores.
   *
   * @throws IOException as above, or if the directory isn't empty
   * @throws IllegalArgumentException if the flags are wrong; one problem a line
   */
  public static RestoreResult restore(RestoreOptions options) throws IOException {
    RaftMemberConfig raftConfig =
        MemberConfigMapper.offlineRaftConfig(parseConfig(options.flags()));
    Path dataDir = raftConfig.dataDirectory();
    requireEmpty(dataDir);
    SnapshotFileReader.HashCheck hashMode =
        options.verifyHash()
            ? SnapshotFileReader.HashCheck.REQUIRED
            : SnapshotFileReader.HashCheck.IGNORED;
    try (SnapshotFileReader file = SnapshotFileReader.open(options.file(), hashMode)) {
      NativeLibraryLoader.load(dataDir);
      SnapshotRestorer.Options changes =
          new SnapshotRestorer.Options(options.bumpRevision(), options.markCompacted());
      SnapshotRestorer.Result result =
          RestoredDataDir.create(
              raftConfig,
              (store, initialCluster) ->
                  SnapshotRestorer.restore(
                      file, store, raftConfig.mvccLimits(), initialCluster, changes));
      return new RestoreResult(
          dataDir,
          raftConfig.memberId(),
          raftConfig.clusterId(),
          result.revision(),
          result.compactRevision());
    }
  }

  private static MemberConfig parseConfig(List<String> flags) {
    return MemberConfigReader.read(flags.toArray(String[]::new), Map.of())
        .accept(new ConfigExtractor());
  }

  private static void requireEmpty(Path dataDir) throws IOException {
    if (!Files.exists(dataDir)) {
      return;
    }
    try (Stream<Path> children = Files.list(dataDir)) {
      if (children.anyMatch(child -> !child.endsWith(RestoredDataDir.STAGING_DIRECTORY))) {
        throw new IOException("data-dir \"" + dataDir + "\" not empty or could not be read");
      }
    }
  }

  private static final class ConfigExtractor implements ConfigResult.Visitor<MemberConfig> {
    @Override
    public MemberConfig valid(ConfigResult.Valid valid) {
      return valid.config();
    }

    @Override
    public MemberConfig invalid(ConfigResult.Invalid invalid) {
      throw new IllegalArgumentException(String.join("\n", invalid.errors()));
    }

    @Override
    public MemberConfig help(ConfigResult.Help help) {
      throw new IllegalArgumentException("help isn't a founder");
    }

    @Override
    public MemberConfig version() {
      throw new IllegalArgumentException("version isn't a founder");
    }
  }
}
