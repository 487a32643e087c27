package io.tidemark.ctl.command.history;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.ChangesCursor;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.api.tidemarkpb.RevisionTimeRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.mvcc.model.KeyRange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code revert} command. It saves the changes to make as a {@link RevertPlan}, and then prints
 * and writes them from there. It thus needs no history after its first write, and its memory does
 * not grow with the number of keys.
 */
@Command(
    name = "revert",
    description =
        "Return keys to an earlier state, or undo one revision, by writing new revisions.")
public final class RevertCommand extends CliCommand implements Runnable {
  private static final int MAX_CACHED_LEASES = 100_000;

  private final Map<Long, Boolean> leaseExists = new HashMap<>();
  private long changes;
  private long skipped;
  private long superseded;
  private ByteString supersededKey = ByteString.EMPTY;

  @Parameters(
      paramLabel = "KEY",
      arity = "0..1",
      description = "The key; optional with --revision.")
  @Nullable String key;

  @Option(names = "--prefix", description = "Revert all keys with this prefix.")
  boolean prefix;

  @Option(
      names = "--revision",
      paramLabel = "REVISION",
      description = "Undo only this revision, and skip the keys that have changed since.")
  long undoneRevision;

  @Option(
      names = "--to-revision",
      paramLabel = "REVISION",
      description = "The revision to return to.")
  long toRevision;

  @Option(
      names = "--to-time",
      paramLabel = "TIME",
      description = "The time to return to: RFC 3339, or a duration ago such as 10m.")
  @Nullable String toTime;

  @Option(names = "--dry-run", description = "Only show the difference.")
  boolean dryRun;

  @Option(
      names = "--force",
      description =
          "With --revision, create keys even if a compaction may have hidden a later deletion.")
  boolean force;

  @Option(
      names = "--plan-dir",
      paramLabel = "DIRECTORY",
      description =
          "Where to keep the changes until all are written. The default is ~/.local/state/tidemark.")
  @Nullable Path planDir;

  @Override
  public void run() {
    if (Math.min(toRevision, undoneRevision) < 0
        || Long.signum(toRevision) + Long.signum(undoneRevision) + (toTime == null ? 0 : 1) != 1) {
      throw CommandException.badArguments(
          "give either --to-time, a positive --to-revision or a positive --revision");
    }
    if (key == null && (prefix || undoneRevision == 0)) {
      throw CommandException.badArguments("give a key, or a prefix with --prefix");
    }
    if (!context().format().equals("simple")) {
      throw CommandException.unsupportedFormat(context().options().writeOut);
    }
    Instant time = toTime == null ? null : TimeArgument.parse(toTime);
    KeyRange range = KeyRangeArgument.of(key == null ? "" : key, "", prefix || key == null, false);
    Path directory =
        planDir != null
            ? planDir
            : Path.of(
                System.getenv().getOrDefault("HOME", System.getProperty("user.home")),
                ".local/state/tidemark");
    try (ClusterConnection connection = context().connect()) {
      revert(connection, range, time, directory.toAbsolutePath());
    } catch (IOException | UncheckedIOException e) {
      throw CommandException.failure(
          "cannot keep the changes in "
              + directory
              + " ("
              + e
              + "); set --plan-dir to a writable directory with enough space");
    }
  }

  private void revert(
      ClusterConnection connection, KeyRange range, @Nullable Instant time, Path directory)
      throws IOException {
    ResponseHeader header = currentHeader(connection, range);
    String mode = (undoneRevision > 0 ? "undo " : "") + (range.isSingle() ? "key " : "prefix ");
    String timeline = HistoryClient.timeline(connection);
    Path stem =
        RevertPlan.stem(
            directory,
            header.getClusterId(),
            timeline,
            ByteString.copyFromUtf8(mode).concat(range.key()));
    long timeMillis = time == null ? 0 : time.toEpochMilli();
    long target = undoneRevision > 0 ? undoneRevision - 1 : toRevision;
    List<RevertPlan> unfinished = RevertPlan.list(stem);
    for (RevertPlan saved : unfinished) {
      if (time != null && saved.timeMillis() == timeMillis) {
        target = saved.target();
      } else if (saved.target() != target) {
        err()
            .print(
                "A revert of these keys is unfinished. Finish it with %s, or delete %s to abandon it.\n"
                    .formatted(optionFor(saved), saved.file()));
      }
    }
    if (time != null && target == 0) {
      target = HistoryClient.revisionAt(connection, time, true);
    }
    RevertPlan plan =
        new RevertPlan(
            Path.of(stem.toString() + target + ".plan"), header.getRevision(), target, timeMillis);
    try (RevertPlan.KeyMatcher savedKeys = new RevertPlan.KeyMatcher(plan)) {
      Consumer<Consumer<KeyRevert>> source = readChanges(connection, range, plan, savedKeys);
      if (dryRun) {
        source.accept(change -> print(connection, change));
        printSummary(plan);
        return;
      }
      // The history is preferred to a saved plan, which does not know about later changes.
      plan.save(source);
    } catch (StatusRuntimeException e) {
      Path wanted = plan.file();
      if (!isCompacted(e) || changes + skipped > 0) {
        throw e;
      }
      plan =
          unfinished.stream()
              .filter(saved -> saved.file().equals(wanted))
              .findAny()
              .orElseThrow(() -> e);
      err().print("Revision " + target + " has been compacted; using " + wanted + "\n");
    }
    Path file = plan.file();
    RevertWriter writer =
        new RevertWriter(connection, timeline.isEmpty() ? 0 : plan.from(), isForced(), out());
    execute(
        connection,
        plan,
        writer,
        unfinished.stream().noneMatch(saved -> saved.file().equals(file)));
  }

  /** A user who undoes a revision need not be able to read the first key of the range. */
  private ResponseHeader currentHeader(ClusterConnection connection, KeyRange range) {
    if (undoneRevision > 0) {
      RevisionTimeRequest probe =
          RevisionTimeRequest.newBuilder().setRevision(1).setLinearizable(true).build();
      return HistoryClient.call(connection, stub -> stub.revisionTime(probe)).getHeader();
    }
    RangeRequest probe = RangeRequest.newBuilder().setKey(range.key()).setCountOnly(true).build();
    return connection.kv().range(probe).getHeader();
  }

  /** Returns what reads the changes to make from the history, and passes each to its argument. */
  private Consumer<Consumer<KeyRevert>> readChanges(
      ClusterConnection connection,
      KeyRange range,
      RevertPlan plan,
      RevertPlan.KeyMatcher savedKeys) {
    if (undoneRevision == 0) {
      return visitor ->
          KeyRevert.forEach(
              new RangePager(connection, range, plan.from()),
              new RangePager(connection, range, plan.target()),
              visitor);
    }
    if (undoneRevision > plan.from()) {
      throw CommandException.failure(EtcdError.FUTURE_REV.message());
    }
    ChangesRequest request =
        ChangesRequest.newBuilder()
            .setKey(range.key())
            .setRangeEnd(range.rangeEnd())
            .setValues(true)
            .setLinearizable(true)
            .setCursor(
                ChangesCursor.newBuilder()
                    .setRevision(undoneRevision)
                    .setLastRevision(undoneRevision))
            .build();
    return visitor -> {
      HistoryClient.forEachPage(
          connection,
          request,
          page -> {
            // At the compact revision, the changes are left but the versions before them are not.
            if (page.getCompactRevision() > 0
                || page.getChangesList().stream()
                    .anyMatch(change -> !change.hasPrevKv() && change.getKv().getVersion() != 1)) {
              throw Status.OUT_OF_RANGE
                  .withDescription(EtcdError.COMPACTED.message())
                  .asRuntimeException();
            }
            for (KeyVersion change : page.getChangesList()) {
              savedKeys.accept(change.getKv().getKey());
              undo(change, visitor);
            }
            return true;
          });
      // The history leaves out what the user may not read, so the saved plan can hold more.
      if (!savedKeys.hasMatchedAll()) {
        throw CommandException.failure(
            "an unfinished revert of this revision has keys that you may not read; finish it as a user who may, or delete "
                + plan.file()
                + " to abandon it");
      }
    };
  }

  private void undo(KeyVersion change, Consumer<KeyRevert> visitor) {
    KeyValue current = change.getDeleted() ? null : change.getKv();
    KeyValue target = change.hasPrevKv() ? change.getPrevKv() : null;
    if (change.getSuperseded()) {
      superseded++;
      supersededKey = change.getKv().getKey();
      out().print("skip " + GoFormat.quote(change.getKv().getKey()) + ": it has changed since\n");
    } else if (!KeyRevert.isSame(current, target)) {
      visitor.accept(new KeyRevert(change.getKv().getKey(), current, target));
    }
  }

  /** A return to an earlier state discards later changes in any case. */
  private boolean isForced() {
    return force || undoneRevision == 0;
  }

  private String optionFor(RevertPlan plan) {
    return undoneRevision > 0
        ? "--revision " + (plan.target() + 1)
        : "--to-revision " + plan.target();
  }

  private void printSummary(RevertPlan plan) {
    out()
        .printf(
            "%s: %s to change, %s skipped\n",
            undoneRevision > 0
                ? "Revision " + undoneRevision
                : "From revision " + plan.from() + " to " + plan.target(),
            keys(changes),
            skipped + superseded);
    out().flush();
    if (superseded > 0) {
      err()
          .print(
              "To discard the later changes of a key as well, run: revert "
                  + (superseded == 1 ? GoFormat.quote(supersededKey) : "KEY")
                  + " --to-revision "
                  + plan.target()
                  + "\n");
    } else if (changes + skipped == 0 && key != null && !prefix) {
      err()
          .print(
              "This covers only the key "
                  + GoFormat.quote(key)
                  + "; add --prefix for the keys that begin with it.\n");
    }
  }

  private void print(ClusterConnection connection, KeyRevert change) {
    if (isPossible(connection, change)) {
      changes++;
      out().print(change.describe());
    } else {
      skipped++;
      out().print(change.describeSkipped() + "\n");
    }
  }

  private void execute(
      ClusterConnection connection, RevertPlan plan, RevertWriter writer, boolean isNew)
      throws IOException {
    String rerun =
        "run the command again with "
            + optionFor(plan)
            + (toTime == null ? "" : " instead of --to-time");
    try {
      plan.forEach((change, number) -> print(connection, change));
      printSummary(plan);
      if (dryRun) {
        return;
      }
      plan.forEach((change, number) -> {
        if (isPossible(connection, change) && writer.add(change)) {
          plan.markDone(number);
        }
      });
      writer.flush();
    } catch (StatusRuntimeException e) {
      boolean isDenied = e.getStatus().getCode() == Status.Code.PERMISSION_DENIED;
      if (isDenied && isNew && writer.reverted() == 0) {
        plan.delete(); // Nothing has been written, so nothing is left to finish.
        throw e;
      }
      throw new CommandException(
          RpcErrorFormatter.exitCode(e),
          "%s; at least %s of %s were reverted; to continue, %s"
                  .formatted(RpcErrorFormatter.message(e), writer.reverted(), keys(changes), rerun)
              + (isDenied ? " as a user who may write all of them" : ""));
    }
    if (!writer.anyLeft()) {
      plan.delete();
    }
    if (changes > 0) {
      out().print("Reverted " + keys(writer.reverted()) + "\n");
    }
    if (writer.compacted() && isForced()) {
      err()
          .print(
              "The history after revision %d has been compacted meanwhile. A key that was created and deleted again in that part may have been restored.\n"
                  .formatted(plan.from()));
    }
    if (writer.failed() > 0) {
      throw CommandException.failure(
          keys(writer.failed())
              + " could not be reverted; see the lines that start with \"not reverted\""
              + (writer.anyTooLarge()
                  ? "; for those that are too large, raise --max-request-bytes, and " + rerun
                  : "")
              + (writer.anyUnchecked()
                  ? "; where the history has been compacted, another client may have deleted the key again; to create those keys anyway, "
                      + rerun
                      + " --force"
                  : ""));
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

  private static String keys(long count) {
    return count + (count == 1 ? " key" : " keys");
  }
}
