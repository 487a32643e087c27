package io.tidemark.ctl.command.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.tidemarkpb.HistoryRequest;
import io.tidemark.api.tidemarkpb.HistoryResponse;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.ctl.cli.ConsistencyOption;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.TextTable;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code history KEY} command. */
@Command(name = "history", description = "Show when and by whom a key was changed, newest first.")
public final class HistoryCommand implements Callable<Integer> {
  private static final List<String> HEADINGS =
      List.of("revision", "time", "user", "change", "value");

  private final CliContext context;

  @Parameters(paramLabel = "KEY")
  String key = "";

  @Option(
      names = "--limit",
      defaultValue = "100",
      description = "Maximum number of versions; 0 for all.")
  int limit;

  @Mixin ConsistencyOption consistency = new ConsistencyOption();

  public HistoryCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    HistoryResponse history = read();
    List<List<String>> rows =
        history.getVersionsList().stream().map(HistoryCommand::cells).toList();
    if (context.options().writeOut.equalsIgnoreCase("table")) {
      context.out().print(TextTable.render(HEADINGS, rows));
    } else {
      context.printMessage(
          history, () -> context.out().print(TextTable.renderPlain(HEADINGS, rows)));
    }
    context.out().flush();
    if (history.getVersionsList().stream().anyMatch(version -> version.getTimeMillis() == 0)) {
      context
          .err()
          .println(
              "Revisions before the compact revision or before feature level 2 have no time and no user.");
    }
    if (history.getMore()) {
      context.err().println("There are older versions; raise --limit to see them.");
    }
    return 0;
  }

  private HistoryResponse read() {
    int wanted = limit > 0 ? limit : Integer.MAX_VALUE;
    HistoryRequest.Builder request =
        HistoryRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setLinearizable(!consistency.isSerializable());
    HistoryResponse.Builder all = HistoryResponse.newBuilder();
    try (ClusterConnection connection = context.connect()) {
      do {
        request.setLimit(wanted - all.getVersionsCount());
        HistoryResponse page =
            HistoryClient.call(connection, stub -> stub.history(request.build()));
        all.mergeFrom(page).setMore(page.getMore());
        page.getVersionsList().forEach(version -> request.setBefore(version.getRevision()));
      } while (all.getMore() && all.getVersionsCount() < wanted);
    }
    return all.build();
  }

  private static List<String> cells(KeyVersion version) {
    String change;
    if (version.getDeleted()) {
      change = version.getLeaseExpired() ? "expired" : "deleted";
    } else {
      change = version.getKv().getVersion() == 1 ? "created" : "updated";
    }
    return List.of(
        Long.toString(version.getRevision()),
        version.getTimeMillis() == 0 ? "-" : TimeArgument.format(version.getTimeMillis()),
        version.getUser().isEmpty() ? "-" : GoFormat.quote(version.getUser()),
        change,
        version.getDeleted() ? "" : GoFormat.quoteAbbreviated(version.getKv().getValue()));
  }
}
