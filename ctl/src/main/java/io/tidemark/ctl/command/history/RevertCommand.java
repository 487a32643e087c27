package io.tidemark.ctl.command.history;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.ctl.cli.CommandException;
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
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code revert PREFIX} command. It saves the difference between the target revision and the
 * revision at its start as a {@link RevertPlan}, and then prints and writes it from there. It thus
 * needs no history after its first write, and its memory does not grow with the number of keys.
 */
@Command(
    name = "revert",
    description = "Return the keys with a prefix to an earlier state, by writing new revisions.")
public final class RevertCommand extends CliCommand implements Runnable {
  private static final int MAX_CACHED_LEASES = 100_000;

  private final Map<Long, Boolean> leaseExists = new HashMap<>();
  private long changes;
  private long skipped;

  @Parameters(paramLabel = "PREFIX")
  String prefix = "";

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
      names = "--plan-dir",
      paramLabel = "DIRECTORY",
      description =
          "Where to keep the changes until all are written. The default is ~/.local/state/tidemark.")
  @Nullable Path planDir;

  @Override
  public void run() {
    if (toRevision < 0 || (toRevision == 0) == (toTime == null)) {
      throw CommandException.badArguments("give either --to-time or a positive --to-revision");
    }
    if (!context().format().equals("simple")) {
      throw CommandException.unsupportedFormat(context().options().writeOut);
    }
    Instant time = toTime == null ? null : TimeArgument.parse(toTime);
    KeyRange range = KeyRangeArgument.of(prefix, "", true, false);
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
    RangeRequest probe = RangeRequest.newBuilder().setKey(range.key()).setCountOnly(true).build();
    ResponseHeader header = connection.kv().range(probe).getHeader();
    Path stem =
        RevertPlan.stem(
            directory, header.getClusterId(), HistoryClient.timeline(connection), range.key());
    long timeMillis = time == null ? 0 : time.toEpochMilli();
    long target = toRevision;
    List<RevertPlan> unfinished = RevertPlan.list(stem);
    for (RevertPlan saved : unfinished) {
      if (time != null && saved.timeMillis() == timeMillis) {
        target = saved.target();
      } else if (saved.target() != toRevision) {
        err()
            .print(
                "A revert of this prefix is unfinished. Finish it with --to-revision %d, or delete %s to abandon it.\n"
                    .formatted(saved.target(), saved.file()));
      }
    }
    if (time != null && target == 0) {
      target = HistoryClient.revisionAt(connection, time, true);
    }
    RevertPlan plan =
        new RevertPlan(
            Path.of(stem.toString() + target + ".plan"), header.getRevision(), target, timeMillis);
    RangePager currentKeys = new RangePager(connection, range, plan.from());
    RangePager targetKeys = new RangePager(connection, range, target);
    try {
      if (dryRun) {
        KeyRevert.forEach(currentKeys, targetKeys, change -> print(connection, change));
        printSummary(plan);
        return;
      }
      // The history is preferred to a saved plan, which does not know about later changes.
      plan.save(visitor -> KeyRevert.forEach(currentKeys, targetKeys, visitor));
    } catch (StatusRuntimeException e) {
      Path file = plan.file();
      if (!EtcdError.COMPACTED.message().equals(e.getStatus().getDescription())
          || changes + skipped > 0) {
        throw e;
      }
      plan =
          unfinished.stream()
              .filter(saved -> saved.file().equals(file))
              .findAny()
              .orElseThrow(() -> e);
      err().print("Revision " + target + " has been compacted; using " + file + "\n");
    }
    execute(connection, plan);
  }

  private void printSummary(RevertPlan plan) {
    out()
        .printf(
            "From revision %s to %s: %s to change, %s skipped\n",
            plan.from(), plan.target(), keys(changes), skipped);
    out().flush();
  }

  private void print(ClusterConnection connection, KeyRevert change) {
    if (isPossible(connection, change)) {
      changes++;
      out().print(change.describe() + "\n");
    } else {
      skipped++;
      out().print(change.describeSkipped() + "\n");
    }
  }

  private void execute(ClusterConnection connection, RevertPlan plan) throws IOException {
    RevertWriter writer = new RevertWriter(connection, out());
    String rerun =
        "run the command again with --to-revision "
            + plan.target()
            + (toTime == null ? "" : " instead of --to-time");
    try {
      plan.forEach((change, number) -> print(connection, change));
      printSummary(plan);
      if (dryRun) {
        return;
      }
      plan.forEach(
          (change, number) -> {
            if (isPossible(connection, change) && writer.add(change)) {
              plan.markDone(number);
            }
          });
      writer.flush();
    } catch (StatusRuntimeException e) {
      throw new CommandException(
          RpcErrorFormatter.exitCode(e),
          "%s; at least %s of %s were reverted; to continue, %s"
              .formatted(RpcErrorFormatter.message(e), writer.reverted(), keys(changes), rerun));
    }
    if (!writer.anyTooLarge()) {
      plan.delete();
    }
    if (changes > 0) {
      out().print("Reverted " + keys(writer.reverted()) + "\n");
    }
    if (writer.failed() > 0) {
      throw CommandException.failure(
          keys(writer.failed())
              + " could not be reverted; see the lines that start with \"not reverted\""
              + (writer.anyTooLarge()
                  ? "; for those that are too large, restore the --max-request-bytes with which they were written, and "
                      + rerun
                  : ""));
    }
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
