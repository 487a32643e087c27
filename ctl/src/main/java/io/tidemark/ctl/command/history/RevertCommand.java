package io.tidemark.ctl.command.history;

import static io.tidemark.ctl.command.history.RevertPreview.keys;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.tidemarkpb.RevisionTimeRequest;
import io.tidemark.backup.SnapshotKeys;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.ProgressBar;
import io.tidemark.mvcc.model.KeyRange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code revert} command. It saves the changes to make as a {@link RevertPlan}, and then prints
 * and writes them from there. It thus needs no history after its first write, and holds no values
 * but those of one transaction.
 */
@Command(
    name = "revert",
    description = {
      "Undo the changes that history lists with the same options, by writing new revisions.",
      "Each key returns to its state before its first selected change. --revision skips a key that"
          + " has changed since. The exit status is 0 only if no key was skipped.",
      "With --from-snapshot or --from-backup, the earlier state comes from there instead of the history."
    })
public final class RevertCommand extends CliCommand implements Runnable {
  private static final int MAX_CACHED_LEASES = 100_000;

  private final Map<Long, Boolean> leaseExists = new HashMap<>();

  @Mixin ChangeSelection selection = new ChangeSelection();
  @Mixin BackupSource backup = new BackupSource();
  @Mixin DiffPrinter diffs = new DiffPrinter();

  @Option(
      names = "--to-revision",
      paramLabel = "REVISION",
      description = "The revision to return to, which selects the changes after it.")
  @Nullable Long toRevision;

  @Option(
      names = "--to-time",
      paramLabel = "TIME",
      description = "The time to return to; like --since.")
  @Nullable String toTime;

  @Option(names = "--dry-run", description = "Only show the difference; with -w json, as JSON.")
  boolean dryRun;

  @Option(
      names = "--force",
      description = "Create keys even if a compaction may have hidden a later deletion.")
  boolean force;

  @Option(
      names = "--plan-dir",
      paramLabel = "DIRECTORY",
      description =
          "Where to keep the changes until all are written. The default is ~/.local/state/tidemark.")
  @Nullable Path planDir;

  /** The last selected revision, or the maximum for all up to the present. */
  private long lastRevision;

  @Override
  public void run() {
    validate();
    String since = toTime != null ? toTime : selection.since;
    Instant time = since == null ? null : TimeArgument.parse(since);
    Instant until = selection.until == null ? null : TimeArgument.parse(selection.until);
    Path directory =
        planDir != null
            ? planDir
            : Path.of(
                System.getenv().getOrDefault("HOME", System.getProperty("user.home")),
                ".local/state/tidemark");
    try (ClusterConnection connection = context().connect()) {
      lastRevision =
          until == null
              ? selection.lastRevision()
              : HistoryClient.lastRevisionUpTo(connection, until);
      if (backup.isGiven()) {
        revertToBackup(connection, time, directory.toAbsolutePath());
      } else {
        revert(connection, time, directory.toAbsolutePath());
      }
    } catch (IOException | UncheckedIOException e) {
      throw CommandException.failure(
          "cannot keep the changes in "
              + directory
              + " ("
              + e
              + "); set --plan-dir to a writable directory with enough space");
    }
  }

  private void validate() {
    long starts =
        ChangeSelection.countGiven(
            toRevision, toTime, selection.revision, selection.fromRevision, selection.since);
    boolean hasStart = starts == 1 || (starts == 0 && backup.snapshot != null);
    if (!hasStart || (toRevision != null && toRevision <= 0)) {
      throw CommandException.badArguments(
          backup.isGiven()
              ? "give one of --since, --to-time, or a positive --from-revision or --to-revision"
              : "give one of --since, --to-time, or a positive --from-revision, --to-revision or --revision");
    }
    selection.validate();
    backup.validate(selection, toTime != null || selection.since != null);
    if (context().format().equals("json") && !dryRun) {
      throw CommandException.badArguments("revert prints JSON only with --dry-run");
    }
    if (!List.of("simple", "json").contains(context().format())) {
      throw CommandException.unsupportedFormat(context().options().writeOut);
    }
  }

  /** Without a filter or an end, two reads of the range suffice, which etcd serves too. */
  private boolean needsListing() {
    return !backup.isGiven()
        && (lastRevision != Long.MAX_VALUE || !selection.describeFilters().isEmpty());
  }

  private void revert(ClusterConnection connection, @Nullable Instant time, Path directory)
      throws IOException {
    ResponseHeader header = currentHeader(connection);
    String timeline = HistoryClient.timeline(connection);
    Path stem = RevertPlan.stem(directory, header.getClusterId(), timeline, scope());
    List<RevertPlan> unfinished = RevertPlan.list(stem);
    long target = findTarget(connection, time, unfinished);
    RevertPlan plan =
        new RevertPlan(
            Path.of(stem.toString() + target + ".plan"),
            header.getRevision(),
            target,
            time == null ? 0 : time.toEpochMilli());
    RevertPlan saved =
        unfinished.stream().filter(other -> other.target() == target).findAny().orElse(null);
    RevertPreview preview = new RevertPreview(out(), diffs, context().format().equals("json"));
    try (RevertOrder changes = new RevertOrder(scratchIn(directory))) {
      readChanges(connection, plan, saved, changes, preview);
      if (dryRun) {
        changes.forEach(change -> print(connection, change, preview));
        printSummary(plan, preview);
        return;
      }
      // The history is preferred to a saved plan, which does not know about later changes.
      plan.save(changes::forEach, preview.changedSince());
    } catch (StatusRuntimeException e) {
      if (!isCompacted(e) || preview.changes() + preview.skipped() > 0 || saved == null) {
        throw e;
      }
      plan = saved;
      err()
          .print(
              "Revision "
                  + target
                  + " has been compacted; using "
                  + plan.file()
                  + ", which has the changes up to revision "
                  + plan.from()
                  + "\n");
      plan.forEachSkipped(preview::skipChangedSince);
    }
    RevertWriter writer =
        new RevertWriter(connection, timeline.isEmpty() ? 0 : plan.from(), force, out());
    execute(connection, plan, writer, preview, saved == null);
  }

  private Path scratchIn(Path planDirectory) {
    return dryRun && planDir == null
        ? Path.of(System.getProperty("java.io.tmpdir"))
        : planDirectory;
  }

  /** No compaction affects a backup, so a second run compares again and needs no saved plan. */
  private void revertToBackup(ClusterConnection connection, @Nullable Instant time, Path directory)
      throws IOException {
    var unused = currentHeader(connection); // a wrong endpoint or user fails before the long part
    long revision =
        selection.fromRevision != null
            ? Math.max(1, selection.fromRevision - 1)
            : Objects.requireNonNullElse(toRevision, 0L);
    backup.read(
        selection.range(),
        revision,
        time,
        scratchIn(directory),
        err(),
        keys -> revertTo(connection, keys, directory));
  }

  private void revertTo(ClusterConnection connection, SnapshotKeys keys, Path directory)
      throws IOException {
    ResponseHeader header = currentHeader(connection);
    String timeline = HistoryClient.timeline(connection);
    ByteString scope = ByteString.copyFromUtf8("backup ").concat(scope());
    Path stem = RevertPlan.stem(directory, header.getClusterId(), timeline, scope);
    RevertPlan plan =
        new RevertPlan(
            Path.of(stem.toString() + keys.revision() + ".plan"),
            header.getRevision(),
            keys.revision(),
            0);
    RevertPreview preview = new RevertPreview(out(), diffs, context().format().equals("json"));
    try (RevertOrder changes = new RevertOrder(scratchIn(directory))) {
      KeyRevert.forEach(
          new RangePager(connection, selection.range(), plan.from())::next,
          keys::next,
          change -> {
            if (selection.includes(change)) {
              changes.add(change);
            }
          });
      if (dryRun) {
        changes.forEach(change -> print(connection, change, preview));
        printSummary(plan, preview);
        return;
      }
      plan.save(changes::forEach, List.of());
    }
    RevertWriter writer =
        new RevertWriter(connection, timeline.isEmpty() ? 0 : plan.from(), force, out());
    execute(connection, plan, writer, preview, true);
  }

  /** Tells apart the commands that must not finish each other's plans. */
  private ByteString scope() {
    KeyRange range = selection.range();
    String end = lastRevision == Long.MAX_VALUE ? "" : "until " + lastRevision + " ";
    String mode =
        (selection.revision != null ? "undo " : end) + (range.isSingle() ? "key " : "prefix ");
    return ByteString.copyFromUtf8(selection.describeFilters() + mode).concat(range.key());
  }

  /**
   * Returns the revision before the first selected one. A saved plan remembers that of its time.
   */
  private long findTarget(
      ClusterConnection connection, @Nullable Instant time, List<RevertPlan> unfinished) {
    // Revision 1 is the empty store, and has no changes.
    long target =
        toRevision != null
            ? toRevision
            : Math.max(time == null ? 1 : 0, selection.firstRevision() - 1);
    for (RevertPlan saved : unfinished) {
      if (time != null && saved.timeMillis() == time.toEpochMilli()) {
        target = saved.target();
      } else if (saved.target() != target) {
        err()
            .print(
                "A revert of these keys is unfinished. Finish it with %s, or delete %s to abandon it.\n"
                    .formatted(optionsFor(saved), saved.file()));
      }
    }
    return time != null && target == 0 ? HistoryClient.revisionAt(connection, time, true) : target;
  }

  /** A user who lists changes need not be able to read the first key of the range. */
  private ResponseHeader currentHeader(ClusterConnection connection) {
    if (needsListing()) {
      RevisionTimeRequest probe =
          RevisionTimeRequest.newBuilder().setRevision(1).setLinearizable(true).build();
      return HistoryClient.call(connection, stub -> stub.revisionTime(probe)).getHeader();
    }
    RangeRequest probe =
        RangeRequest.newBuilder().setKey(selection.range().key()).setCountOnly(true).build();
    return connection.kv().range(probe).getHeader();
  }

  private void readChanges(
      ClusterConnection connection,
      RevertPlan plan,
      @Nullable RevertPlan saved,
      RevertOrder changes,
      RevertPreview preview)
      throws IOException {
    if (Math.max(selection.firstRevision(), plan.target()) > plan.from()) {
      throw CommandException.failure(EtcdError.FUTURE_REV.message());
    }
    if (!needsListing()) {
      KeyRevert.forEach(
          new RangePager(connection, selection.range(), plan.from())::next,
          new RangePager(connection, selection.range(), plan.target())::next,
          changes::add);
      return;
    }
    SelectedChanges listing = new SelectedChanges(connection, selection, plan.from());
    listing.forEach(
        plan.target() + 1,
        Math.min(lastRevision, plan.from()),
        changes::add,
        preview::skipChangedSince);
    // The history leaves out what the user may not read, so the saved plan can hold more.
    if (saved != null && !selection.deleted) {
      saved.forEach((change, number) -> {
        if (!listing.hasListed(change.key())) {
          throw CommandException.failure(
              "an unfinished revert of this revision has keys that you may not read; finish it as a user who may, or delete "
                  + plan.file()
                  + " to abandon it");
        }
      });
    }
  }

  private String optionsFor(RevertPlan plan) {
    if (selection.revision != null) {
      return "--revision " + (plan.target() + 1);
    }
    return "--to-revision "
        + plan.target()
        + (lastRevision == Long.MAX_VALUE ? "" : " --until-revision " + lastRevision);
  }

  private void printSummary(RevertPlan plan, RevertPreview preview) {
    preview.finish(
        selection.revision != null
            ? "Revision " + selection.revision
            : "From revision " + plan.from() + " to " + plan.target(),
        plan);
    err().print(preview.adviceForChangedKeys(plan.target()));
    if (preview.changes() + preview.skipped() == 0 && selection.isSingleKey()) {
      err()
          .print(
              "This covers only the key "
                  + GoFormat.quote(selection.range().key())
                  + "; add --prefix for the keys that begin with it.\n");
    }
  }

  private void print(ClusterConnection connection, KeyRevert change, RevertPreview preview) {
    if (isPossible(connection, change)) {
      preview.change(change);
    } else {
      preview.skip(change.key(), change.describeEndedLease());
    }
  }

  private void execute(
      ClusterConnection connection,
      RevertPlan plan,
      RevertWriter writer,
      RevertPreview preview,
      boolean isNew)
      throws IOException {
    String rerun = "run the command again with " + optionsFor(plan) + describeReplacedOptions();
    long[] skipped = {preview.skipped()};
    ProgressBar progress = new ProgressBar(err(), RevertPreview::keys);
    try {
      plan.forEach((change, number) -> print(connection, change, preview));
      printSummary(plan, preview);
      if (dryRun) {
        return;
      }
      long planned = preview.changes() + preview.skipped() - skipped[0];
      plan.forEach((change, number) -> {
        if (!isPossible(connection, change)) {
          skipped[0]++;
        } else if (writer.add(change)) {
          plan.markDone(number);
        }
        // A revert that fits into one transaction has no progress to show.
        if (writer.reverted() > 0) {
          progress.advanceTo(number + 1, planned);
        }
      });
      writer.flush();
      progress.finish();
    } catch (StatusRuntimeException e) {
      progress.finish();
      boolean isDenied = e.getStatus().getCode() == Status.Code.PERMISSION_DENIED;
      if (isDenied && isNew && writer.reverted() == 0) {
        plan.delete(); // Nothing has been written, so nothing is left to finish.
        throw e;
      }
      throw new CommandException(
          RpcErrorFormatter.exitCode(e),
          "%s; at least %s of %s were reverted; to continue, %s"
                  .formatted(
                      RpcErrorFormatter.message(e),
                      writer.reverted(),
                      keys(preview.changes()),
                      rerun)
              + (isDenied ? " as a user who may write all of them" : ""));
    }
    if (!writer.anyLeft()) {
      plan.delete();
    }
    if (preview.changes() > 0) {
      out().print("Reverted " + keys(writer.reverted()) + "\n");
    }
    report(plan, writer, skipped[0] + writer.skipped(), rerun);
  }

  /** A duration would mean a later time in the next run. */
  private String describeReplacedOptions() {
    List<String> replaced = new ArrayList<>();
    if (toTime != null || selection.since != null || selection.fromRevision != null) {
      replaced.add(
          toTime != null ? "--to-time" : selection.since != null ? "--since" : "--from-revision");
    }
    if (selection.until != null) {
      replaced.add("--until");
    }
    return replaced.isEmpty() ? "" : " instead of " + String.join(" and ", replaced);
  }

  /** Fails unless every selected key has its earlier state. */
  private void report(RevertPlan plan, RevertWriter writer, long skipped, String rerun) {
    if (writer.compacted() && force) {
      err()
          .print(
              "The history after revision %d has been compacted meanwhile. A key that was created and deleted again in that part may have been restored.\n"
                  .formatted(plan.from()));
    }
    List<String> problems = new ArrayList<>();
    if (skipped > 0) {
      problems.add(keys(skipped) + " had to be skipped; see the lines that start with \"skip\"");
    }
    if (writer.failed() > 0) {
      problems.add(
          keys(writer.failed())
              + " could not be reverted; see the lines that start with \"not reverted\"");
    }
    if (writer.anyTooLarge()) {
      problems.add("for those that are too large, raise --max-request-bytes, and " + rerun);
    }
    if (writer.anyUnchecked()) {
      problems.add(
          "where the history has been compacted, another client may have deleted the key again; to create those keys anyway, "
              + rerun
              + (describeReplacedOptions().isEmpty() ? " --force" : ", and --force"));
    }
    if (!problems.isEmpty()) {
      throw CommandException.failure(String.join("; ", problems));
    }
  }

  private static boolean isCompacted(StatusRuntimeException e) {
    return EtcdError.COMPACTED.message().equals(e.getStatus().getDescription());
  }

  /**
   * A key whose lease has ended is not restored: without the lease, a stale lock or registration
   * would stay forever.
   */
  private boolean isPossible(ClusterConnection connection, KeyRevert change) {
    if (leaseExists.size() > MAX_CACHED_LEASES) {
      leaseExists.clear();
    }
    return change.lease() == 0
        || leaseExists.computeIfAbsent(change.lease(), id -> remainingTtl(connection, id) >= 0);
  }

  private static long remainingTtl(ClusterConnection connection, long lease) {
    LeaseTimeToLiveRequest request = LeaseTimeToLiveRequest.newBuilder().setID(lease).build();
    return connection
        .callWithTokenRefresh(() -> connection.lease().leaseTimeToLive(request))
        .getTTL();
  }
}
