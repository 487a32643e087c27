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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code watch KEY [RANGE_END]}: prints events until interrupted. */
@Command(name = "watch", description = "Watch a key or a range of keys.")
public final class WatchCommand implements Callable<Integer> {
  private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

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

  public WatchCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws InterruptedException {
    WatchCreateRequest create = buildRequest();
    Printer printer = context.printer();
    if (printer instanceof TablePrinter) {
      throw new CommandException(
          CommandException.BAD_FEATURE, "table not supported as output format");
    }
    try (ClusterConnection clusterConnection = context.connect()) {
      long nextRevision = revision;
      while (true) {
        nextRevision =
            watchUntilDisconnected(
                clusterConnection,
                create.toBuilder().setStartRevision(nextRevision).build(),
                printer);
        // The member went away: go on with the next one, from where this one ended.
        LockSupport.parkNanos(RETRY_BACKOFF_NANOS);
      }
    }
  }

  /** Prints until the connection breaks; the result is the revision to go on from. */
  private long watchUntilDisconnected(
      ClusterConnection clusterConnection, WatchCreateRequest create, Printer printer)
      throws InterruptedException {
    long nextRevision = create.getStartRevision();
    boolean created = false;
    BlockingClientCall<WatchRequest, WatchResponse> call =
        WatchGrpc.newBlockingV2Stub(clusterConnection.channel()).watch();
    try {
      call.write(WatchRequest.newBuilder().setCreateRequest(create).build());
      while (true) {
        WatchResponse response = call.read();
        if (response == null) {
          return nextRevision;
        }
        if (response.getCanceled()) {
          throw reportCanceled(response);
        }
        if (response.getCreated()) {
          created = true;
          nextRevision = nextRevision > 0 ? nextRevision : response.getHeader().getRevision() + 1;
          continue;
        }
        printer.watch(response);
        nextRevision = Math.max(nextRevision, response.getHeader().getRevision() + 1);
      }
    } catch (StatusException e) {
      boolean disconnected = e.getStatus().getCode() == Status.Code.UNAVAILABLE;
      if (disconnected && (created || nextRevision > revision)) {
        return nextRevision;
      }
      throw e.getStatus().asRuntimeException();
    }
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
