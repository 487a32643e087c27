package io.tidemark.ctl.command.kv;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.tidemark.api.tidemarkpb.DeleteQuotaRequest;
import io.tidemark.api.tidemarkpb.DeleteQuotaResponse;
import io.tidemark.api.tidemarkpb.ListQuotasRequest;
import io.tidemark.api.tidemarkpb.ListQuotasResponse;
import io.tidemark.api.tidemarkpb.Quota;
import io.tidemark.api.tidemarkpb.SetQuotaRequest;
import io.tidemark.ctl.cli.ArgumentBytes;
import io.tidemark.ctl.cli.ByteSize;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.TextTable;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code quota set|list|delete} commands. */
@Command(name = "quota", description = "Limit what the keys below a prefix may hold.")
public final class QuotaCommand extends CliCommand {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(25);
  private static final List<String> HEADINGS =
      List.of("prefix", "used", "limit", "history", "keys", "key limit");

  @Command(
      description =
          "Create the quota of a prefix or change its limits, and show it once its keys are counted.")
  void set(
      @Parameters(paramLabel = "PREFIX") String prefix,
      @Option(
              names = "--bytes",
              paramLabel = "SIZE",
              description =
                  "The limit on the size of the keys and their history, such as 400MiB; 0 for none.")
          @Nullable String bytes,
      @Option(
              names = "--keys",
              paramLabel = "COUNT",
              description = "The limit on the number of keys; 0 for none.")
          @Nullable Long keys) {
    if (bytes == null && keys == null) {
      throw CommandException.badArguments("give --bytes, --keys or both");
    }
    SetQuotaRequest.Builder request =
        SetQuotaRequest.newBuilder().setPrefix(ArgumentBytes.encode(prefix));
    if (bytes != null) {
      request.setMaxBytes(ByteSize.parse("--bytes", bytes));
    }
    if (keys != null) {
      request.setMaxKeys(keys);
    }
    print(context().callTidemark("quota", connection -> setAndCount(connection, request.build())));
  }

  private static ListQuotasResponse setAndCount(
      ClusterConnection connection, SetQuotaRequest request) {
    var unused = connection.console().setQuota(request);
    ListQuotasResponse listed = find(connection, request.getPrefix());
    while (listed.getQuotasList().stream().anyMatch(Quota::getCounting)) {
      Uninterruptibles.sleepUninterruptibly(POLL_INTERVAL);
      listed = find(connection, request.getPrefix());
    }
    return listed;
  }

  @Command(description = "List the quotas that you may read, with their usage.")
  void list(@Parameters(arity = "0..1", paramLabel = "PREFIX") @Nullable String prefix) {
    ByteString bytes = prefix == null ? ByteString.EMPTY : ArgumentBytes.encode(prefix);
    print(context().callTidemark("quota", connection -> find(connection, bytes)));
  }

  @Command(description = "Delete the quota of a prefix. Its keys stay.")
  void delete(@Parameters(paramLabel = "PREFIX") String prefix) {
    DeleteQuotaRequest request =
        DeleteQuotaRequest.newBuilder().setPrefix(ArgumentBytes.encode(prefix)).build();
    String done = "Deleted the quota of " + GoFormat.quote(request.getPrefix()) + "\n";
    DeleteQuotaResponse response =
        context().callTidemark("quota", connection -> connection.console().deleteQuota(request));
    if (context().format().equals("table")) {
      out().print(done);
    } else {
      context().printMessage(response, done);
    }
  }

  private static ListQuotasResponse find(ClusterConnection connection, ByteString prefix) {
    return connection
        .console()
        .listQuotas(ListQuotasRequest.newBuilder().setPrefix(prefix).build());
  }

  private void print(ListQuotasResponse response) {
    String text = render(response.getQuotasList(), context().format());
    if (context().format().equals("table")) {
      out().print(text);
    } else {
      context().printMessage(response, text);
    }
  }

  /** Returns a table of quotas, with lines if the output format is {@code table}. */
  static String render(List<Quota> quotas, String format) {
    List<List<String>> rows = quotas.stream().map(QuotaCommand::row).toList();
    return format.equals("table")
        ? TextTable.render(HEADINGS, rows)
        : TextTable.renderPlain(HEADINGS, rows);
  }

  private static List<String> row(Quota quota) {
    boolean counting = quota.getCounting();
    return List.of(
        GoFormat.quote(quota.getPrefix()),
        counting ? "counting" : ByteSize.format(quota.getUsedBytes()),
        quota.getMaxBytes() == 0 ? "-" : ByteSize.format(quota.getMaxBytes()),
        counting ? "counting" : ByteSize.format(quota.getHistoryBytes()),
        counting ? "counting" : Long.toString(quota.getKeys()),
        quota.getMaxKeys() == 0 ? "-" : Long.toString(quota.getMaxKeys()));
  }
}
