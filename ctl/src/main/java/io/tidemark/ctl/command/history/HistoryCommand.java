package io.tidemark.ctl.command.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.tidemarkpb.HistoryRequest;
import io.tidemark.api.tidemarkpb.HistoryResponse;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.ctl.cli.ConsistencyOption;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.TextTable;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code history KEY} command. */
@Command(name = "history", description = "Show when and by whom a key was changed, newest first.")
public final class HistoryCommand extends CliCommand implements Runnable {
  private static final List<String> HEADINGS =
      List.of("revision", "time", "user", "change", "value");

  @Parameters(paramLabel = "KEY")
  String key = "";

  @Option(
      names = "--limit",
      defaultValue = "100",
      description = "Maximum number of versions; 0 for all.")
  int limit;

  @Mixin ConsistencyOption consistency = new ConsistencyOption();

  @Override
  public void run() {
    HistoryResponse history = read();
    List<List<String>> rows =
        history.getVersionsList().stream().map(HistoryCommand::cells).toList();
    if (context().format().equals("table")) {
      out().print(TextTable.render(HEADINGS, rows));
    } else {
      context().printMessage(history, TextTable.renderPlain(HEADINGS, rows));
    }
    out().flush();
    if (history.getVersionsList().stream().anyMatch(version -> version.getTimeMillis() == 0)) {
      err().println("Revisions before the compact revision or from etcd have no time and no user.");
    }
    if (history.getMore()) {
      err().println("There are older versions; raise --limit to see them.");
    }
  }

  private HistoryResponse read() {
    int wanted = limit > 0 ? limit : Integer.MAX_VALUE;
    HistoryRequest.Builder request =
        HistoryRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setLinearizable(!consistency.isSerializable());
    HistoryResponse.Builder all = HistoryResponse.newBuilder();
    try (ClusterConnection connection = context().connect()) {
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
