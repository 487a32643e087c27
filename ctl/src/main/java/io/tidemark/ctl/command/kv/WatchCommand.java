package io.tidemark.ctl.command.kv;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import io.tidemark.ctl.output.TablePrinter;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code watch KEY [RANGE_END]}: prints events until interrupted, across member restarts. */
@Command(name = "watch", description = "Watch a key or a range of keys.")
public final class WatchCommand implements Callable<Integer> {
  private final CliContext context;

  @Parameters(arity = "0..*", paramLabel = "KEY [RANGE_END]")
  List<String> args = List.of();

  @Option(names = "--prefix", description = "All keys with this prefix.")
  boolean prefix;

  @Option(names = "--from-key", description = "All keys from this one on.")
  boolean fromKey;

  @Option(names = "--rev", defaultValue = "0", description = "From this revision on.")
  long revision;

  @Option(names = "--prev-kv", description = "Print the pair before each event.")
  boolean prevKv;

  @Option(names = "--progress-notify", description = "Ask for progress notices when idle.")
  boolean progressNotify;

  /** The start revision of the next stream; 0 for the current revision. */
  private long nextRevision;

  /** Whether a member has accepted the watch. Until then, failures are reported, not retried. */
  private boolean created;

  public WatchCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    WatchCreateRequest create = buildRequest();
    Printer printer = context.printer();
    if (printer instanceof TablePrinter) {
      throw new CommandException(
          CommandException.BAD_FEATURE, "table not supported as output format");
    }
    try (ClusterConnection clusterConnection = context.connect()) {
      nextRevision = revision;
      throw reportCanceled(
          clusterConnection.callWithRetry(
              () -> created, () -> watchUntilCanceled(clusterConnection, create, printer)));
    }
  }

  /** Opens one stream at {@link #nextRevision} and prints it; returns the canceled response. */
  private WatchResponse watchUntilCanceled(
      ClusterConnection clusterConnection, WatchCreateRequest create, Printer printer) {
    BlockingClientCall<WatchRequest, WatchResponse> call =
        WatchGrpc.newBlockingV2Stub(clusterConnection.channel()).watch();
    try {
      call.write(
          WatchRequest.newBuilder()
              .setCreateRequest(create.toBuilder().setStartRevision(nextRevision))
              .build());
      for (WatchResponse response = call.read(); response != null; response = call.read()) {
        if (response.getCanceled()) {
          clusterConnection.throwIfTokenRejected(response.getCancelReason());
          return response;
        }
        if (response.getCreated()) {
          created = true;
          nextRevision = nextRevision > 0 ? nextRevision : response.getHeader().getRevision() + 1;
        } else {
          printer.watch(response);
          nextRevision = Math.max(nextRevision, lastRevision(response) + 1);
        }
      }
      throw Status.UNAVAILABLE.withDescription("the watch stream was closed").asRuntimeException();
    } catch (StatusException e) {
      throw e.getStatus().asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withDescription("interrupted").asRuntimeException();
    } finally {
      call.cancel("done", null);
    }
  }

  /** While a watch catches up, etcd's header revision is ahead of the events delivered so far. */
  private static long lastRevision(WatchResponse response) {
    int count = response.getEventsCount();
    return count == 0
        ? response.getHeader().getRevision()
        : response.getEvents(count - 1).getKv().getModRevision();
  }

  private CommandException reportCanceled(WatchResponse response) {
    String reason = response.getCancelReason();
    if (response.getCompactRevision() != 0) {
      reason = "etcdserver: mvcc: required revision has been compacted";
    }
    context.out().flush();
    context.err().println("watch was canceled (" + reason + ")");
    return new CommandException(CommandException.INTERRUPTED, "watch is canceled by the server");
  }

  private WatchCreateRequest buildRequest() {
    if (args.isEmpty() || args.size() > 2) {
      throw CommandException.badArguments("bad number of arguments");
    }
    String end = args.size() > 1 ? args.get(1) : "";
    KeyRangeArgument range = KeyRangeArgument.of(args.get(0), end, prefix, fromKey);
    return WatchCreateRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.end())
        .setPrevKv(prevKv)
        .setProgressNotify(progressNotify)
        .build();
  }
}
