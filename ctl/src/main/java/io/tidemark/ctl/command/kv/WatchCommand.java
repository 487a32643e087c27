package io.tidemark.ctl.command.kv;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import io.tidemark.mvcc.model.KeyRange;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code watch KEY [RANGE_END] [-- COMMAND]} command. Prints events until interrupted, and
 * resumes the watch after a member restart.
 */
@Command(name = "watch", description = "Watch a key or a range of keys.")
public final class WatchCommand extends CliCommand implements Runnable {

  @Parameters(arity = "0..*", paramLabel = "KEY [RANGE_END] [-- COMMAND]", hideParamSyntax = true)
  List<String> args = List.of();

  @Option(names = "--prefix", description = "Watch all keys with the prefix KEY.")
  boolean prefix;

  @Option(names = "--from-key", description = "Watch all keys greater than or equal to KEY.")
  boolean fromKey;

  @Option(names = "--rev", description = "Revision to start watching at.")
  long revision;

  @Option(names = "--prev-kv", description = "Print the previous key-value pair with each event.")
  boolean prevKv;

  @Option(
      names = "--progress-notify",
      description = "Request periodic progress notifications while there are no events.")
  boolean progressNotify;

  @Option(
      names = "--coalesce",
      description =
          "While the watch is behind, print only the newest event and delete of each key.")
  @Nullable Boolean coalesce;

  @Option(names = "--keys-only", description = "Receive events without values.")
  @Nullable Boolean keysOnly;

  @Option(names = "--priority", description = "Priority of the watch: high, normal or low.")
  @Nullable String priority;

  @Option(
      names = {"-i", "--interactive"},
      hidden = true,
      description = "Not supported.")
  boolean interactive;

  /** The command to run for each event; empty for none. */
  private List<String> program = List.of();

  /** The start revision of the next stream; 0 for the current revision. */
  private long nextRevision;

  /** Whether a member has accepted the watch. Until then, failures are reported, not retried. */
  private boolean created;

  @Override
  public void run() {
    if (interactive) {
      throw CommandException.badFeature(
          "watch --interactive is not supported; run one 'watch KEY' command for each key or range");
    }
    List<String> all = spec().commandLine().getParseResult().originalArgs();
    int afterDashes = all.contains("--") ? all.size() - all.indexOf("--") - 1 : 0;
    if (all.indexOf("--") == all.size() - 1) {
      throw CommandException.badArguments(
          "bad number of arguments (found separator --, but no commands)");
    }
    // Otherwise "--" precedes a key that starts with a dash.
    if (afterDashes < args.size()) {
      program = args.subList(args.size() - afterDashes, args.size());
      args = args.subList(0, args.size() - afterDashes);
    }
    WatchCreateRequest create = buildRequest();
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect()) {
      nextRevision = revision;
      throw reportCanceled(
          printer,
          connection.callWithRetry(
              () -> created, () -> watchUntilCanceled(connection, create, printer)));
    }
  }

  /**
   * Opens a stream at {@link #nextRevision} and prints its events until the server cancels the
   * watch. Returns the cancel response.
   */
  private WatchResponse watchUntilCanceled(
      ClusterConnection connection, WatchCreateRequest create, Printer printer) {
    BlockingClientCall<WatchRequest, WatchResponse> call =
        WatchGrpc.newBlockingV2Stub(connection.channel())
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(optionHeaders()))
            .watch();
    try {
      call.write(
          WatchRequest.newBuilder()
              .setCreateRequest(create.toBuilder().setStartRevision(nextRevision))
              .build());
      for (WatchResponse response = call.read(); response != null; response = call.read()) {
        if (response.getCanceled()) {
          connection.throwIfTokenRejected(response.getCancelReason());
          return response;
        }
        if (response.getCreated()) {
          created = true;
          nextRevision = nextRevision > 0 ? nextRevision : response.getHeader().getRevision() + 1;
        } else {
          printer.watch(response);
          if (!program.isEmpty()) {
            runProgram(response);
          }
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

  /** Returns the options that were given. */
  private Metadata optionHeaders() {
    Metadata headers = new Metadata();
    putIfSet(headers, ClientOptions.COALESCE_HEADER, coalesce);
    putIfSet(headers, ClientOptions.KEYS_ONLY_HEADER, keysOnly);
    putIfSet(headers, ClientOptions.PRIORITY_HEADER, priority);
    return headers;
  }

  private static void putIfSet(Metadata headers, String name, @Nullable Object value) {
    if (value != null) {
      headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value.toString());
    }
  }

  private void runProgram(WatchResponse response) throws InterruptedException {
    out().flush();
    for (var event : response.getEventsList()) {
      ProcessBuilder builder = CliContext.childProcess(program);
      Map<String, String> env = builder.environment();
      env.put("ETCD_WATCH_REVISION", Long.toString(response.getHeader().getRevision()));
      env.put("ETCD_WATCH_EVENT_TYPE", GoFormat.quote(event.getType().name()));
      env.put("ETCD_WATCH_KEY", GoFormat.quote(event.getKv().getKey()));
      env.put("ETCD_WATCH_VALUE", GoFormat.quote(event.getKv().getValue()));
      try {
        int status = builder.start().waitFor();
        if (status != 0) {
          throw new IOException("exit status " + status);
        }
      } catch (IOException e) {
        throw CommandException.failure(program.get(0) + ": " + e.getMessage());
      }
    }
  }

  /**
   * Returns the last revision that the response delivered. The header revision alone is not enough:
   * while a watch catches up, etcd's header revision is ahead of the events.
   */
  private static long lastRevision(WatchResponse response) {
    int count = response.getEventsCount();
    return count == 0
        ? response.getHeader().getRevision()
        : response.getEvents(count - 1).getKv().getModRevision();
  }

  private CommandException reportCanceled(Printer printer, WatchResponse response) {
    String reason = response.getCancelReason();
    if (response.getCompactRevision() != 0) {
      reason = EtcdError.COMPACTED.message();
    }
    err().println("watch was canceled (" + reason + ")");
    printer.watch(response);
    return new CommandException(CommandException.INTERRUPTED, "watch is canceled by the server");
  }

  private WatchCreateRequest buildRequest() {
    if (args.isEmpty() || args.size() > 2) {
      throw CommandException.badArguments("bad number of arguments");
    }
    String end = args.size() == 2 ? args.get(1) : "";
    KeyRange range = KeyRangeArgument.of(args.get(0), end, prefix, fromKey);
    return WatchCreateRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.rangeEnd())
        .setPrevKv(prevKv)
        .setProgressNotify(progressNotify)
        .build();
  }
}
