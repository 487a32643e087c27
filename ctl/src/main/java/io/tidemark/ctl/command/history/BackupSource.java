package io.tidemark.ctl.command.history;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.tidemark.backup.SnapshotKeys;
import io.tidemark.backup.archive.Archive;
import io.tidemark.backup.archive.ArchiveListener;
import io.tidemark.backup.archive.ArchiveRestorer;
import io.tidemark.backup.archive.RestorePoint;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.output.ProgressBar;
import io.tidemark.ctl.output.TextOutput;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that make {@code revert} take the earlier state from a backup, not the history. */
final class BackupSource {
  @Option(
      names = "--from-snapshot",
      paramLabel = "FILE",
      description = "Return to the state in this snapshot file, or to its --to-revision.")
  @Nullable Path snapshot;

  @Option(
      names = "--from-backup",
      paramLabel = "ARCHIVE",
      description =
          "Read the state at the time or revision from this --backup-url, so that it may be compacted.")
  @Nullable String archiveUrl;

  @Option(
      names = "--timeline",
      paramLabel = "ID",
      description = "With --from-backup, the timeline to use; required if there are several.")
  @Nullable String timeline;

  @Option(
      names = "--key-file",
      paramLabel = "FILE",
      description = "With --from-backup, the cluster's --backup-key-file.")
  @Nullable Path keyFile;

  /** Reads the keys of a backup once. */
  @FunctionalInterface
  interface Reader {
    void read(SnapshotKeys keys) throws IOException;
  }

  boolean isGiven() {
    return snapshot != null || archiveUrl != null;
  }

  /** Throws a {@link CommandException} if these options do not fit each other or the selection. */
  void validate(ChangeSelection selection, boolean hasTime) {
    if (archiveUrl == null && (timeline != null || keyFile != null)) {
      throw CommandException.badArguments("--timeline and --key-file need --from-backup");
    }
    if (snapshot != null && archiveUrl != null) {
      throw CommandException.badArguments("give only one of --from-snapshot and --from-backup");
    }
    if (snapshot != null && hasTime) {
      throw CommandException.badArguments(
          "--from-snapshot takes no time; give --to-revision, or neither for its last state");
    }
    if (isGiven()
        && ChangeSelection.countGiven(
                selection.user, selection.until, selection.untilRevision, selection.revision)
            > 0) {
      throw CommandException.badArguments(
          "--by, --until, --until-revision and --revision need the history; with a backup, select keys"
              + " by --prefix, --exclude, --match and --deleted");
    }
  }

  /**
   * Passes a range of the backup to a reader, and shows the progress. Blocks.
   *
   * @param revision the revision to read unless there is a time; 0 for the last of a snapshot
   * @param parent gets temporary files, which only their owner can read
   */
  void read(
      KeyRange range,
      long revision,
      @Nullable Instant time,
      Path parent,
      TextOutput err,
      Reader reader)
      throws IOException {
    Path scratch = Files.createTempDirectory(Files.createDirectories(parent), "revert-");
    Thread cleanUp =
        new Thread(() -> delete(scratch, err)); // the files hold the keys of all tenants
    Runtime.getRuntime().addShutdownHook(cleanUp);
    try (SnapshotKeys keys = open(range, revision, time, scratch, err)) {
      reader.read(keys);
    } finally {
      delete(scratch, err);
      Runtime.getRuntime().removeShutdownHook(cleanUp);
    }
  }

  private SnapshotKeys open(
      KeyRange range, long revision, @Nullable Instant time, Path scratch, TextOutput err) {
    ProgressBar download = new ProgressBar(err, GoFormat::formatSize);
    ProgressBar load = new ProgressBar(err, GoFormat::formatSize);
    try {
      if (snapshot != null) {
        return SnapshotKeys.open(snapshot, range, revision, scratch, load::advance);
      }
      try (Archive archive = Archive.open(Objects.requireNonNull(archiveUrl), keyFile);
          ArchiveRestorer restorer =
              new ArchiveRestorer(
                  archive, scratch.resolve("archive"), new Reporter(download, err))) {
        RestorePoint point =
            time == null ? RestorePoint.ofRevision(revision) : RestorePoint.ofTime(time);
        Path file =
            restorer
                .restore(archive.catalog(timeline, "--timeline"), point, MvccLimits.offline())
                .file();
        download.finish();
        return SnapshotKeys.open(file, range, 0, scratch, load::advance);
      }
    } catch (IOException e) {
      throw CommandException.of(e);
    } catch (UncheckedIOException e) {
      throw CommandException.of(Objects.requireNonNull(e.getCause()));
    } finally {
      download.finish();
      load.finish();
    }
  }

  private static void delete(Path scratch, TextOutput err) {
    try {
      MoreFiles.deleteRecursively(scratch, RecursiveDeleteOption.ALLOW_INSECURE);
    } catch (IOException e) {
      err.print("Delete " + scratch + ", which has a copy of the backup (" + e + ")\n");
    }
  }

  private record Reporter(ProgressBar bar, TextOutput err) implements ArchiveListener {
    @Override
    public void onProgress(long bytes, long remainingBytes) {
      bar.advance(bytes, remainingBytes);
    }

    @Override
    public void onProblem(String description) {
      bar.finish();
      err.println(description);
    }
  }
}
