package io.tidemark.ctl.command.history;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.mvcc.model.KeyRange;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code revert PREFIX} command. It compares the target revision with the revision at its start
 * twice, first to print the difference and then to write it, so its memory does not grow with the
 * number of keys.
 */
@Command(
    name = "revert",
    description = "Return the keys with a prefix to an earlier state, by writing new revisions.")
public final class RevertCommand implements Callable<Integer> {
  private static final int MAX_CACHED_LEASES = 100_000;

  private final CliContext context;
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

  public RevertCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (toRevision < 0 || (toRevision == 0) == (toTime == null)) {
      throw CommandException.badArguments("give either --to-time or a positive --to-revision");
    }
    if (!context.isSimpleFormat()) {
      throw new CommandException(
          CommandException.BAD_FEATURE,
          context.options().writeOut + " not supported as output format");
    }
    Instant time = toTime == null ? null : TimeArgument.parse(toTime);
    KeyRange range = KeyRangeArgument.of(prefix, "", true, false);
    try (ClusterConnection connection = context.connect()) {
      long target = time == null ? toRevision : HistoryClient.revisionAt(connection, time, true);
      // The header has the current revision. The read also fails if the target is not readable.
      RangeRequest probe =
          RangeRequest.newBuilder()
              .setKey(range.key())
              .setRevision(target)
              .setCountOnly(true)
              .build();
      long current =
          connection
              .withCommandTimeout(KVGrpc.newBlockingStub(connection.channel()))
              .range(probe)
              .getHeader()
              .getRevision();
      Consumer<Consumer<KeyRevert>> difference =
          visitor ->
              KeyRevert.forEach(
                  new RangePager(connection, range, current),
                  new RangePager(connection, range, target),
                  visitor);
      difference.accept(change -> print(connection, change));
      context
          .out()
          .print(
              "From revision "
                  + current
                  + " to "
                  + target
                  + ": "
                  + keys(changes)
                  + " to change, "
                  + skipped
                  + " skipped\n");
      context.out().flush();
      if (!dryRun && changes > 0) {
        write(connection, difference, target);
      }
    }
    return 0;
  }

  private void print(ClusterConnection connection, KeyRevert change) {
    if (isPossible(connection, change)) {
      changes++;
      context.out().print(change.describe() + "\n");
    } else {
      skipped++;
      context.out().print(change.describeSkipped() + "\n");
    }
  }

  private void write(
      ClusterConnection connection, Consumer<Consumer<KeyRevert>> difference, long target) {
    RevertWriter writer = new RevertWriter(connection, context.out());
    try {
      difference.accept(
          change -> {
            if (isPossible(connection, change)) {
              writer.add(change);
            }
          });
      writer.flush();
    } catch (StatusRuntimeException e) {
      throw new CommandException(
          RpcErrorFormatter.exitCode(e),
          RpcErrorFormatter.message(e)
              + "; at least "
              + writer.reverted()
              + " of "
              + keys(changes)
              + " were reverted; to continue, run the command again with --to-revision "
              + target);
    }
    context.out().print("Reverted " + keys(writer.reverted()) + "\n");
    if (writer.failed() > 0) {
      throw new CommandException(
          CommandException.ERROR,
          keys(writer.failed())
              + " could not be reverted; see the lines that start with \"not reverted\"");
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
        .callWithTokenRefresh(
            () ->
                connection
                    .withCommandTimeout(LeaseGrpc.newBlockingStub(connection.channel()))
                    .leaseTimeToLive(request))
        .getTTL();
  }

  private static String keys(long count) {
    return count + (count == 1 ? " key" : " keys");
  }
}
