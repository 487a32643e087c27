package io.tidemark.ctl.command.snapshot;

import io.tidemark.backup.PendingBump;
import io.tidemark.backup.SnapshotRestore;
import io.tidemark.backup.archive.Archive;
import io.tidemark.backup.archive.ArchiveListener;
import io.tidemark.backup.archive.ArchiveRestorer;
import io.tidemark.backup.archive.ArchiveVerifier;
import io.tidemark.backup.archive.Catalog;
import io.tidemark.backup.archive.RestorePoint;
import io.tidemark.clusterconfig.model.RevisionBump;
import io.tidemark.common.io.JsonText;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.ProgressBar;
import io.tidemark.ctl.output.TextTable;
import io.tidemark.mvcc.model.MvccLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code backup list|verify|restore} commands. They read the archive of a continuous backup,
 * and need no running cluster.
 */
@Command(
    name = "backup",
    description = "List, verify and restore the archive of a continuous backup.",
    subcommands = {
      BackupCommand.ListCommand.class,
      BackupCommand.VerifyCommand.class,
      BackupCommand.RestoreCommand.class
    })
public final class BackupCommand {
  private static final String TIMELINE_FLAG = "--timeline";
  private static final List<String> HEADINGS =
      List.of("timeline", "from revision", "from time", "to revision", "to time");

  /** Opens the archive for a subcommand, and shows progress and problems on standard error. */
  abstract static class ArchiveCommand extends CliCommand
      implements Callable<Integer>, ArchiveListener {
    private @Nullable ProgressBar bar;
    int problems;

    @Parameters(
        paramLabel = "ARCHIVE",
        description = "The cluster's --backup-url: a directory or s3://BUCKET/PREFIX.")
    String url = "";

    @Option(
        names = TIMELINE_FLAG,
        paramLabel = "ID",
        description =
            "The timeline to use, as `backup list` prints it; required if there are several.")
    @Nullable String timeline;

    @Option(
        names = "--key-file",
        paramLabel = "FILE",
        description = "The cluster's --backup-key-file.")
    @Nullable Path keyFile;

    abstract void run(Archive archive) throws IOException;

    ProgressBar bar() {
      if (bar == null) {
        bar = new ProgressBar(err(), GoFormat::formatSize);
      }
      return bar;
    }

    @Override
    public Integer call() {
      try (Archive archive = Archive.open(url, keyFile)) {
        run(archive);
        return 0;
      } catch (IOException e) {
        throw CommandException.of(e);
      } catch (UncheckedIOException e) {
        throw CommandException.of(Objects.requireNonNull(e.getCause()));
      }
    }

    @Override
    public void onProgress(long bytes, long remainingBytes) {
      bar().advance(bytes, remainingBytes);
    }

    @Override
    public void onProblem(String description) {
      problems++;
      bar().finish();
      err().println(description);
    }

    /** Prints the restorable ranges. */
    void print(List<Catalog.Chain> chains) {
      List<List<String>> rows = new ArrayList<>();
      for (Catalog.Chain chain : chains) {
        rows.add(
            List.of(
                chain.start().timeline(),
                Long.toString(chain.start().revision()),
                TimeArgument.format(chain.start().time().toEpochMilli()),
                Long.toString(chain.end().revision()),
                TimeArgument.format(chain.end().time().toEpochMilli())));
      }
      out()
          .print(
              context().format().equals("json")
                  ? toJson(rows) + "\n"
                  : TextTable.render(HEADINGS, rows));
    }

    private static String toJson(List<List<String>> rows) {
      return JsonText.of(json -> {
        json.beginArray();
        for (List<String> row : rows) {
          json.beginObject().name("timeline").value(row.get(0));
          json.name("from_revision").jsonValue(row.get(1)).name("from_time").value(row.get(2));
          json.name("to_revision")
              .jsonValue(row.get(3))
              .name("to_time")
              .value(row.get(4))
              .endObject();
        }
        json.endArray();
      });
    }
  }

  @Command(name = "list", description = "List the ranges of revisions that can be restored.")
  static final class ListCommand extends ArchiveCommand {
    @Option(
        names = "--names-only",
        description = "Do not read the objects. This is fast, but does not find damaged ones.")
    boolean namesOnly;

    @Override
    void run(Archive archive) throws IOException {
      List<Catalog.Chain> chains = new ArrayList<>();
      boolean needsKeyFile = false;
      List<String> ids = timeline == null ? archive.timelines() : List.of(timeline);
      if (ids.isEmpty()) {
        throw new IOException(Archive.NO_SNAPSHOT);
      }
      for (String id : ids) {
        Catalog catalog = archive.catalog(id, TIMELINE_FLAG);
        if (namesOnly) {
          chains.addAll(catalog.chains());
        } else {
          ArchiveVerifier.Result intact =
              new ArchiveVerifier(archive, catalog, this).verifyChains();
          chains.addAll(intact.chains());
          needsKeyFile |= intact.needsKeyFile();
        }
      }
      bar().finish();
      print(chains);
      if (needsKeyFile) {
        err().println("The encrypted objects were not checked; give --key-file to read them");
      }
    }
  }

  @Command(
      name = "verify",
      description = "Read every object of a timeline, and report the missing and damaged ones.")
  static final class VerifyCommand extends ArchiveCommand {

    @Override
    void run(Archive archive) throws IOException {
      Catalog catalog = archive.catalog(timeline, TIMELINE_FLAG);
      ArchiveVerifier.Result intact;
      try {
        intact = new ArchiveVerifier(archive, catalog, this).verifyAll();
      } finally {
        bar().finish();
      }
      print(intact.chains());
      if (problems > 0) {
        throw new IOException(
            "found "
                + problems
                + (problems == 1 ? " problem" : " problems")
                + "; only the listed ranges can be restored");
      }
      String size = GoFormat.formatSize(intact.bytes());
      err().println("Verified " + intact.objects() + " objects, " + size);
    }
  }

  @Command(
      name = "restore",
      description = {
        "Create a data directory for a new cluster, or a snapshot file, from a point in a timeline.",
        "A data directory starts above the revisions of the archive and of earlier restores, without"
            + " history, so that watchers reload. --bump-revision=0 keeps the revision and the"
            + " history."
      })
  static final class RestoreCommand extends ArchiveCommand {
    @Option(
        names = "--to-revision",
        paramLabel = "REVISION",
        description = "Restore the last state in which this was the current revision.")
    @Nullable Long revision;

    @Option(
        names = "--to-time",
        paramLabel = "TIME",
        description = "Restore up to this time: RFC 3339, or a duration ago such as 10m.")
    @Nullable String time;

    @Option(names = "--latest", description = "Restore everything in the timeline.")
    boolean latest;

    @Option(
        names = "--output",
        paramLabel = "FILE",
        description = "Write a snapshot file, for `snapshot restore`, instead of a data directory.")
    @Nullable Path output;

    @Option(names = "--force", description = "Overwrite the file of --output if it exists.")
    boolean force;

    @Mixin InitialClusterOptions initialCluster = new InitialClusterOptions();

    @Override
    void run(Archive archive) throws IOException {
      RestorePoint point = point();
      Path file = output;
      if (file != null) {
        checkOutput(file);
      }
      Path target = file == null ? initialCluster.checkDataDirectory() : file;
      Path scratch =
          file == null
              ? target.resolve(SnapshotRestore.SCRATCH_DIRECTORY)
              : file.resolveSibling(file.getFileName() + ".tidemark-restoring");
      Catalog catalog = archive.catalog(timeline, TIMELINE_FLAG);
      try (ArchiveRestorer restorer = new ArchiveRestorer(archive, scratch, this)) {
        ArchiveRestorer.Result result;
        try {
          result = restorer.restore(catalog, point, MvccLimits.offline());
        } finally {
          bar().finish();
        }
        if (file == null) {
          PendingBump bump = initialCluster.hasAmount() ? null : automaticBump(archive);
          initialCluster.restore(
              context(), result.file(), true, "timeline " + catalog.timeline(), bump);
          SnapshotRestore.recordArchive(target, url, catalog.timeline());
        } else {
          Files.setPosixFilePermissions(
              result.file(), PosixFilePermissions.fromString("rw-------"));
          try (FileChannel written = FileChannel.open(result.file(), StandardOpenOption.WRITE)) {
            written.force(true);
          }
          checkOutput(file); // the restore may have taken long
          SnapshotCommand.moveDurably(result.file(), file);
          out()
              .printf(
                  "Restored timeline %s into %s: revision %d%n",
                  catalog.timeline(), file, result.revision());
          err()
              .print(
                  "So that no revision is used twice, restore it with --bump-revision %s --mark-compacted\n"
                      .formatted(
                          automaticBump(archive)
                              .toFlagValue(result.revision(), System.currentTimeMillis())));
        }
      }
    }

    private static PendingBump automaticBump(Archive archive) throws IOException {
      return Objects.requireNonNull(archive.bumpFor(new RevisionBump.Auto()));
    }

    private void checkOutput(Path file) throws IOException {
      if (initialCluster.bumpRevision != null || initialCluster.markCompacted) {
        throw CommandException.badArguments(
            "--output writes the revisions unchanged; give --bump-revision and --mark-compacted to"
                + " `snapshot restore` instead");
      }
      if (!force && Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
        throw new IOException(file + " exists; give another --output, or --force to overwrite it");
      }
    }

    private RestorePoint point() {
      if (Stream.of(revision != null, time != null, latest).filter(given -> given).count() != 1) {
        throw CommandException.badArguments(
            "give exactly one of --to-revision, --to-time and --latest");
      }
      if (revision != null) {
        return RestorePoint.ofRevision(revision);
      }
      return time != null ? RestorePoint.ofTime(TimeArgument.parse(time)) : RestorePoint.LATEST;
    }
  }
}
