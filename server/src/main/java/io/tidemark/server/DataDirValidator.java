package io.tidemark.server;

import io.tidemark.backup.SnapshotRestore;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.member.bootstrap.RestoredDataDir;
import io.tidemark.member.datadir.EtcdPlaceholders;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.member.datadir.MetadataFile;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rejects a data directory that contains state Tidemark cannot start from, such as etcd's. Without
 * this check, a member would bootstrap an empty store next to that state, with the same cluster ID
 * and with authentication disabled.
 *
 * <p>Read-only. Runs on the starting thread before anything is written, and blocks on disk I/O.
 */
final class DataDirValidator {
  /** System property with the path of {@code tidemarkctl}, set by the launcher. */
  private static final String CTL_PROPERTY = "tidemark.ctl";

  private static final String CTL_MAIN_CLASS = "io.tidemark.ctl.CtlMain";

  /**
   * Subdirectories that identify etcd's data. etcd keeps them in {@code <data-dir>/member}; etcd
   * 2.0.0 kept them in the data directory itself.
   */
  private static final List<String> ETCD_DIRECTORIES = List.of("snap", "wal");

  /**
   * The files that an interrupted first start can leave in {@code <data-dir>/member} before it
   * records its IDs. They do not prevent another first start.
   */
  private static final Set<String> FILES_BEFORE_IDENTITY =
      Set.of(
          MetadataFile.PENDING_NAME,
          MetadataFile.PENDING_NAME + ".new",
          MetadataFile.NAME + ".new",
          MetadataFile.LOCK_NAME,
          "lost+found");

  private DataDirValidator() {}

  /**
   * Checks that the data directory is absent, contains no state, or belongs to a Tidemark member.
   *
   * @throws IOException otherwise; the message gives the cause and the remedy
   */
  static void validate(MemberConfig config) throws IOException {
    Path dataDir = config.dataDir().toAbsolutePath();
    Path member = dataDir.resolve("member");
    if (dataDir.toString().codePoints().anyMatch(Character::isSupplementaryCodePoint)) {
      // RocksDB's JNI layer passes paths as modified UTF-8, which encodes characters beyond U+FFFF
      // differently from the UTF-8 in the file system.
      throw invalidDataDir(
          dataDir,
          "has a character beyond U+FFFF in its path, which RocksDB cannot open",
          "Use another path, or a symbolic link to this one.");
    }
    for (Path root : List.of(member, dataDir)) {
      for (String name : ETCD_DIRECTORIES) {
        for (Path entry : listEntries(root.resolve(name))) {
          if (mayBeEtcdFile(entry)) {
            throw etcdDataDirError(config, dataDir, root);
          }
        }
      }
    }
    if (MetadataFile.read(member).filter(MemberMetadata::hasMember).isPresent()) {
      return;
    }
    Path wal = config.walDir();
    if (wal != null
        && listEntries(wal).stream().anyMatch(file -> file.toString().endsWith(".wal"))) {
      throw invalidDataDir(
          dataDir,
          "holds no member, but --wal-dir=" + wal + " holds a WAL written by etcd",
          "Set --data-dir to that etcd's data directory to get the import command, or use an"
              + " empty --wal-dir.");
    }
    if (Files.exists(dataDir.resolve("proxy/cluster"))
        || (Files.isRegularFile(dataDir.resolve("log")) && Files.exists(dataDir.resolve("conf")))) {
      throw invalidDataDir(
          dataDir, "was written by an etcd v2 proxy or by etcd 0.4", "Use an empty one.");
    }
    if (Files.exists(dataDir.resolve(MetadataFile.NAME))
        && Files.isDirectory(dataDir.resolve("kv"))) {
      throw invalidDataDir(
          dataDir, "is the member directory of a Tidemark member", "Set --data-dir to its parent.");
    }
    // With --restore-url, this start repeats the restore.
    if (config.restore() == null
        && Stream.of(RestoredDataDir.STAGING_DIRECTORY, SnapshotRestore.SCRATCH_DIRECTORY)
            .anyMatch(name -> Files.exists(dataDir.resolve(name)))) {
      throw invalidDataDir(
          dataDir,
          "holds an unfinished restore (" + RestoredDataDir.STAGING_DIRECTORY + ")",
          "Run the restore or import command again.");
    }
    if (Files.notExists(member.resolve("kv"))
        && EtcdPlaceholders.isPlaceholder(member.resolve("snap/db"))) {
      throw invalidDataDir(
          dataDir,
          "has only the placeholder member/snap/db of a Tidemark member, which holds no data",
          "Restore a file from `snapshot save`, or remove the member from its cluster and add it"
              + " again with an empty directory.");
    }
    List<String> unknown = new ArrayList<>();
    for (Path entry : listEntries(member)) {
      String name = entry.getFileName().toString();
      if (!FILES_BEFORE_IDENTITY.contains(name)
          && !(Files.isDirectory(entry) && listEntries(entry).isEmpty())) {
        unknown.add(name);
      }
    }
    if (!unknown.isEmpty()) {
      throw invalidDataDir(
          dataDir,
          "has no file member/metadata, but member holds " + unknown,
          "If it is a Tidemark member's, put that file back, or else remove the member from its cluster and add it again with an empty directory. If it was written by another program or a development build, use another --data-dir.");
    }
  }

  /**
   * Returns whether an entry of {@code snap} or {@code wal} may have been written by etcd. False
   * for the placeholders, and for {@code lost+found} and Tidemark's own Raft log directories,
   * because {@code --wal-dir} may be a directory or mount point named {@code wal} inside the data
   * directory.
   */
  private static boolean mayBeEtcdFile(Path entry) throws IOException {
    String name = entry.getFileName().toString();
    return !name.matches("\\p{XDigit}+-\\p{XDigit}+(\\.old-\\d+)?|lost\\+found")
        && !EtcdPlaceholders.isTemporaryFile(entry)
        && !EtcdPlaceholders.isPlaceholder(entry);
  }

  private static IOException etcdDataDirError(MemberConfig config, Path dataDir, Path root) {
    if (config.isInitialized()) {
      return invalidDataDir(
          dataDir,
          "holds the state of both etcd and Tidemark",
          "Move either etcd's directories snap and wal in "
              + root
              + " or everything else there to another place, and start again. To return to a"
              + " backup, use tidemarkctl snapshot restore with an empty directory.");
    }
    Path db = root.resolve("snap/db");
    if (!Files.exists(db)) {
      return invalidDataDir(
          dataDir,
          "was written by etcd and has no v3 backend (" + db + ")",
          "Keys of the v2 API can't be imported. If the cluster has v3 keys, save a snapshot with"
              + " etcdctl and restore it with tidemarkctl snapshot restore.");
    }
    Path target = importTarget(dataDir);
    return invalidDataDir(
        dataDir,
        "was written by etcd",
        "Stop etcd with SIGTERM (after a crash, start it once first)."
            + " Every member of a cluster must import a copy of the same directory, with an"
            + " --initial-cluster that lists all members. Then start with --data-dir="
            + shellQuote(target.toString())
            + ". To import, run:\n  "
            + importCommand(config, db, target));
  }

  /**
   * Chooses the directory that the error message suggests for importing etcd's data: a sibling of
   * the data directory, or a subdirectory if the data directory is a mount point or its parent is
   * not writable.
   */
  private static Path importTarget(Path dataDir) {
    Path directory = dataDir.normalize();
    Path parent = directory.getParent();
    try {
      if (parent != null
          && Files.isWritable(parent)
          && Files.getFileStore(parent).equals(Files.getFileStore(directory))) {
        return parent.resolve(directory.getFileName() + ".tidemark");
      }
    } catch (IOException unknownMount) {
      // Fall back to a subdirectory, which is always on the same volume.
    }
    return dataDir.resolve("tidemark");
  }

  private static String importCommand(MemberConfig config, Path db, Path target) {
    String peerUrls =
        config.urls().advertisePeer().stream().map(URI::toString).collect(Collectors.joining(","));
    Stream<String> arguments =
        Stream.of(
            "import",
            db.toString(),
            "--data-dir=" + target,
            "--name=" + config.name(),
            "--initial-cluster=" + config.bootstrap().initialClusterFlag(),
            "--initial-cluster-token=" + config.bootstrap().token(),
            "--initial-advertise-peer-urls=" + peerUrls);
    Stream<String> wal = Stream.ofNullable(config.walDir()).map(dir -> "--etcd-wal-dir=" + dir);
    return Stream.concat(ctlCommand(), Stream.concat(arguments, wal))
        .map(DataDirValidator::shellQuote)
        .collect(Collectors.joining(" "));
  }

  /**
   * Returns the command that runs the bundled {@code tidemarkctl}, through its launcher or from the
   * single jar.
   */
  private static Stream<String> ctlCommand() {
    String launcher = System.getProperty(CTL_PROPERTY);
    if (launcher != null) {
      return Stream.of(launcher);
    }
    if (ClassLoader.getSystemResource(CTL_MAIN_CLASS.replace('.', '/') + ".class") == null) {
      return Stream.of("tidemarkctl");
    }
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    return Stream.of(java, "-cp", System.getProperty("java.class.path"), CTL_MAIN_CLASS);
  }

  /** Quotes a string as a single argument for a POSIX shell. */
  private static String shellQuote(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  private static IOException invalidDataDir(Path dataDir, String cause, String remedy) {
    return new IOException(
        "data directory " + dataDir + " " + cause + "; nothing was changed. " + remedy);
  }

  /**
   * Returns the sorted entries of a directory, or an empty list if the path is absent or not a
   * directory. An unreadable directory is an error, so that it is not mistaken for an empty one.
   */
  private static List<Path> listEntries(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.sorted().toList();
    } catch (IOException e) {
      throw new IOException("cannot list " + directory + ": " + e, e);
    }
  }
}
