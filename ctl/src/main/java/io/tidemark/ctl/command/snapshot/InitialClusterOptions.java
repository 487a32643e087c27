package io.tidemark.ctl.command.snapshot;

import io.tidemark.backup.PendingBump;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.ProgressBar;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that identify the new cluster, and the initial member of it, for which a snapshot is
 * restored. The names are those of {@code etcdutl snapshot restore}.
 */
final class InitialClusterOptions {
  @Option(
      names = "--name",
      defaultValue = "default",
      description = "Name of this member (default: ${DEFAULT-VALUE}).")
  String name = "default";

  @Option(
      names = "--data-dir",
      description = "Data directory to create; must be absent or empty (default: NAME.etcd).")
  String dataDir = "";

  @Option(
      names = "--wal-dir",
      description =
          "The member's --wal-dir; must be absent or empty. Its first start creates the log.")
  String walDir = "";

  @Option(names = "--initial-memory-map-size", hidden = true, description = "Ignored.")
  String memoryMapSize = "";

  @Option(
      names = "--initial-cluster",
      defaultValue = "default=http://localhost:2380",
      description =
          "Initial cluster as comma-separated NAME=PEER-URL pairs (default: ${DEFAULT-VALUE}).")
  String initialCluster = "default=http://localhost:2380";

  @Option(
      names = "--initial-cluster-token",
      defaultValue = "etcd-cluster",
      description =
          "Token that distinguishes this cluster from others (default: ${DEFAULT-VALUE}).")
  String token = "etcd-cluster";

  @Option(
      names = "--initial-advertise-peer-urls",
      defaultValue = "http://localhost:2380",
      description = "Peer URLs of this member (default: ${DEFAULT-VALUE}).")
  String peerUrls = "http://localhost:2380";

  @Option(
      names = "--bump-revision",
      description =
          "Amount by which to increase the revision; a number requires --mark-compacted. With auto,"
              + " the cluster starts above the revisions of earlier restores too, and without history.")
  @Nullable String bumpRevision;

  @Option(
      names = "--mark-compacted",
      description =
          "Mark all revisions up to the new revision as compacted; requires --bump-revision.")
  boolean markCompacted;

  /** Returns whether the user has chosen an amount, which may be 0. */
  boolean hasAmount() {
    return bumpRevision != null && !isAuto();
  }

  private boolean isAuto() {
    return "auto".equals(bumpRevision);
  }

  private long bump() {
    try {
      return bumpRevision == null || isAuto() ? 0 : Long.parseLong(bumpRevision);
    } catch (NumberFormatException e) {
      throw CommandException.badArguments("--bump-revision must be auto or a whole number");
    }
  }

  /** Restores {@code file} into the data directory and prints a summary. */
  void restore(CliContext context, Path file, boolean verifyHash) {
    restore(context, file, verifyHash, file.toString(), isAuto() ? PendingBump.OF_FILE : null);
  }

  /** Checks these options, and returns the data directory, which is absent or empty. */
  Path checkDataDirectory() throws IOException {
    return checkDataDirectory(CommandException.BAD_ARGUMENTS);
  }

  private Path checkDataDirectory(int exitCodeForInvalidFlags) throws IOException {
    if (!isAuto() && markCompacted != (bump() != 0)) {
      throw CommandException.badArguments(
          "if any flags in the group [bump-revision mark-compacted] are set they must all be set;"
              + " missing ["
              + (markCompacted ? "bump-revision" : "mark-compacted")
              + "]");
    }
    if (bump() < 0) {
      throw CommandException.badArguments("--bump-revision must not be negative");
    }
    if (bump() > RevisionBump.MAX_AMOUNT) {
      throw CommandException.badArguments(
          "--bump-revision must be at most " + RevisionBump.MAX_AMOUNT);
    }
    try {
      return SnapshotRestore.checkDataDirectory(memberFlags());
    } catch (IllegalArgumentException e) {
      throw new CommandException(exitCodeForInvalidFlags, String.valueOf(e.getMessage()));
    }
  }

  /**
   * Like {@link #restore(CliContext, Path, boolean)}, but the summary calls the file {@code
   * source}.
   *
   * @param pendingBump the bump that the cluster makes when it starts, or null for none
   */
  void restore(
      CliContext context,
      Path file,
      boolean verifyHash,
      String source,
      @Nullable PendingBump pendingBump) {
    SnapshotRestore.RestoreResult result;
    ProgressBar bar = new ProgressBar(context.err(), GoFormat::formatSize);
    try {
      checkDataDirectory(
          context.options().etcdutl ? CommandException.ERROR : CommandException.BAD_ARGUMENTS);
      result =
          SnapshotRestore.restore(
              new SnapshotRestore.RestoreOptions(
                  file,
                  memberFlags(),
                  verifyHash,
                  bump(),
                  markCompacted || pendingBump != null,
                  pendingBump),
              bar::advance);
    } catch (IllegalArgumentException e) {
      throw CommandException.badArguments(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      throw CommandException.of(e);
    } finally {
      bar.finish();
    }
    String compaction =
        result.compactRevision() < 0 ? "" : " (compacted up to " + result.compactRevision() + ")";
    // etcdutl only logs.
    (context.options().etcdutl ? context.err() : context.out())
        .printf(
            "Restored %s into %s: revision %d%s, member %x of cluster %x%n",
            source,
            result.dataDirectory(),
            result.revision(),
            pendingBump != null ? " (bumped when the cluster starts)" : compaction,
            result.memberId(),
            result.clusterId());
  }

  private List<String> memberFlags() {
    List<String> flags = new ArrayList<>();
    flags.add("--name=" + name);
    flags.add("--data-dir=" + (dataDir.isEmpty() ? name + ".etcd" : dataDir));
    flags.add("--initial-cluster=" + initialCluster);
    flags.add("--initial-cluster-state=new");
    flags.add("--initial-cluster-token=" + token);
    flags.add("--initial-advertise-peer-urls=" + peerUrls);
    if (!walDir.isEmpty()) {
      flags.add("--wal-dir=" + walDir);
    }
    return flags;
  }
}
