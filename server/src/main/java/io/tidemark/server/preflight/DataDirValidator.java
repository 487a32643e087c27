package io.tidemark.server.preflight;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.raftcore.bootstrap.RestoredDataDir;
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
 * Rejects a data directory that holds state which this program can't start from. A member would
 * otherwise bootstrap an empty store beside it, with authentication disabled and the same cluster
 * id.
 *
 * <p>Only reads. Runs on the starting thread, before anything is written; blocks on the disk.
 */
public final class DataDirValidator {
  /** Set by the launcher: the path of {@code tidemarkctl}. */
  private static final String CTL_PROPERTY = "tidemark.ctl";

  private static final String CTL_MAIN = "io.tidemark.ctl.CtlMain";

  /** etcd keeps these in {@code member}; etcd 2.0.0 kept them in the data directory itself. */
  private static final List<String> ETCD_DIRECTORIES = List.of("snap", "wal");

  /** What an interrupted first start can leave in {@code member} before it writes {@code owner}. */
  private static final Set<String> BEFORE_OWNER =
      Set.of("founders", "founders.new", "owner.new", "lost+found");

  private DataDirValidator() {}

  /**
   * Accepts a directory that is absent, holds no state, or belongs to a Tidemark member.
   *
   * @throws IOException with the cause and the remedy, for any other directory
   */
  public static void validate(MemberConfig config) throws IOException {
    Path data = config.dataDir().toAbsolutePath();
    Path member = data.resolve("member");
    for (Path root : List.of(member, data)) {
      for (String name : ETCD_DIRECTORIES) {
        if (entries(root.resolve(name)).stream().anyMatch(DataDirValidator::mayBeEtcds)) {
          throw writtenByEtcd(config, data, root);
        }
      }
    }
    if (config.isInitialized()) {
      return;
    }
    Path wal = config.walDir();
    if (wal != null && entries(wal).stream().anyMatch(file -> file.toString().endsWith(".wal"))) {
      throw rejected(
          data,
          "holds no member, but --wal-dir=" + wal + " holds a WAL written by etcd",
          "Set --data-dir to that etcd's data directory to get the import command, or use an"
              + " empty --wal-dir.");
    }
    if (Files.exists(data.resolve("proxy/cluster"))
        || (Files.isRegularFile(data.resolve("log")) && Files.exists(data.resolve("conf")))) {
      throw rejected(data, "was written by an etcd v2 proxy or by etcd 0.4", "Use an empty one.");
    }
    if (Files.exists(data.resolve("owner")) && Files.isDirectory(data.resolve("kv"))) {
      throw rejected(
          data, "is the member directory of a Tidemark member", "Set --data-dir to its parent.");
    }
    if (Files.exists(data.resolve(RestoredDataDir.STAGING_DIRECTORY))) {
      throw rejected(
          data,
          "holds an unfinished restore (" + RestoredDataDir.STAGING_DIRECTORY + ")",
          "Run the restore or import command again.");
    }
    List<String> unknown = new ArrayList<>();
    for (Path entry : entries(member)) {
      String name = entry.getFileName().toString();
      if (!BEFORE_OWNER.contains(name) && !(Files.isDirectory(entry) && entries(entry).isEmpty())) {
        unknown.add(name);
      }
    }
    if (!unknown.isEmpty()) {
      throw rejected(
          data,
          "has no file member/owner, but member holds " + unknown,
          "If it is a Tidemark member's, put that file back; otherwise use another --data-dir.");
    }
  }

  /** {@code --wal-dir} may be a directory named {@code wal} in the data directory, or a mount. */
  private static boolean mayBeEtcds(Path entry) {
    return !entry.getFileName().toString().matches("\\p{XDigit}+-\\p{XDigit}+|lost\\+found");
  }

  private static IOException writtenByEtcd(MemberConfig config, Path data, Path root) {
    if (config.isInitialized()) {
      return rejected(
          data,
          "holds the state of both etcd and Tidemark",
          "Move either etcd's directories snap and wal in "
              + root
              + " or everything else there to another place, and start again.");
    }
    Path db = root.resolve("snap/db");
    if (!Files.exists(db)) {
      return rejected(
          data,
          "was written by etcd and has no v3 backend (" + db + ")",
          "Keys of the v2 API can't be imported. If the cluster has v3 keys, save a snapshot with"
              + " etcdctl and restore it with tidemarkctl snapshot restore.");
    }
    Path target = importTarget(data);
    return rejected(
        data,
        "was written by etcd",
        "Stop etcd with SIGTERM (after a crash, start it once first: its WAL is not imported)."
            + " Every member of a cluster must import a copy of the same db file, with an"
            + " --initial-cluster that lists all members. Then start with --data-dir="
            + quoted(target.toString())
            + ". To import, run:\n  "
            + importCommand(config, db, target));
  }

  /** A sibling, unless the data directory is a volume or the only place that can be written. */
  private static Path importTarget(Path data) {
    Path directory = data.normalize();
    Path parent = directory.getParent();
    try {
      if (parent != null
          && Files.isWritable(parent)
          && Files.getFileStore(parent).equals(Files.getFileStore(directory))) {
        return parent.resolve(directory.getFileName() + ".tidemark");
      }
    } catch (IOException unknownMount) {
      // The directory itself is always on the right volume.
    }
    return data.resolve("tidemark");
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
    return Stream.concat(ctl(), arguments)
        .map(DataDirValidator::quoted)
        .collect(Collectors.joining(" "));
  }

  /** How to run the client that came with this process: a launcher, or the single jar. */
  private static Stream<String> ctl() {
    String launcher = System.getProperty(CTL_PROPERTY);
    if (launcher != null) {
      return Stream.of(launcher);
    }
    if (ClassLoader.getSystemResource(CTL_MAIN.replace('.', '/') + ".class") == null) {
      return Stream.of("tidemarkctl");
    }
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    return Stream.of(java, "-cp", System.getProperty("java.class.path"), CTL_MAIN);
  }

  /** One word for a POSIX shell. */
  private static String quoted(String word) {
    return word.matches("[\\w@%+=:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  private static IOException rejected(Path data, String cause, String remedy) {
    return new IOException(
        "data directory " + data + " " + cause + "; nothing was changed. " + remedy);
  }

  /** Sorted; none if the path is absent or a file. An unreadable directory is not an empty one. */
  private static List<Path> entries(Path directory) throws IOException {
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
