package io.tidemark.ctl.command.kv;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.tidemarkpb.Usage;
import io.tidemark.api.tidemarkpb.UsageRequest;
import io.tidemark.api.tidemarkpb.UsageResponse;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.ctl.cli.ArgumentBytes;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.ProgressBar;
import io.tidemark.ctl.output.TextTable;
import io.tidemark.mvcc.model.KeyComparator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code du [PREFIX]} command, which adds up the pages of a scan at low priority. */
@Command(name = "du", description = "Show what fills the store below a prefix, largest first.")
public final class DiskUsageCommand extends CliCommand implements Runnable {
  private static final int MAX_LIMIT = 1000;

  @Parameters(index = "0", arity = "0..1", paramLabel = "PREFIX")
  String prefix = "";

  @Option(
      names = "--depth",
      description =
          "Group keys by this many separators after PREFIX. The default is 1, or 3 without PREFIX, as in /registry/pods/.")
  @Nullable Integer depth;

  @Option(names = "--separator", description = "The separator of the parts of a key.")
  String separator = "/";

  @Option(names = "--limit", description = "The number of rows, at most 1000.")
  int limit = 20;

  @Override
  public void run() {
    if (limit < 1 || limit > MAX_LIMIT || (depth != null && depth < 1)) {
      throw CommandException.badArguments("--limit must be from 1 to 1000, and --depth at least 1");
    }
    UsageResponse sum = context().callTidemark("du", this::scan);
    Duration recent = Duration.ofSeconds((sum.getRecentMillis() + 999) / 1000);
    List<String> headings = List.of("prefix", "keys", "current", "history", "recent writes");
    List<List<String>> rows = new ArrayList<>();
    sum.getChildrenList().forEach(child -> rows.add(row(GoFormat.quote(child.getKey()), child)));
    rows.add(row("total", sum.getTotal()));
    String note = "Recent writes are those of the last " + GoFormat.formatDuration(recent) + ".\n";
    if (sum.getQuotasCount() > 0) {
      note += "\nQuotas:\n" + QuotaCommand.render(sum.getQuotasList(), context().format());
    }
    if (context().format().equals("table")) {
      out().print(TextTable.render(headings, rows) + note);
    } else {
      context().printMessage(sum, TextTable.renderPlain(headings, rows) + note);
    }
  }

  private UsageResponse scan(ClusterConnection connection) {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of(ClientOptions.PRIORITY_HEADER, Metadata.ASCII_STRING_MARSHALLER), "low");
    UsageRequest.Builder request =
        UsageRequest.newBuilder()
            .setPrefix(ArgumentBytes.encode(prefix))
            .setSeparator(ArgumentBytes.encode(separator))
            .setDepth(depth != null ? depth : prefix.isEmpty() ? 3 : 1)
            .setLimit(limit);
    Map<ByteString, Usage> children = new TreeMap<>(KeyComparator::compare);
    UsageResponse.Builder sum = UsageResponse.newBuilder();
    ProgressBar progress = new ProgressBar(err(), keys -> keys + " keys");
    try {
      do {
        UsageResponse page =
            connection
                .console()
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .usage(request.build());
        if (!request.hasCursor()) {
          sum.setHeader(page.getHeader())
              .setCount(page.getCount())
              .addAllQuotas(page.getQuotasList())
              .setRecentMillis(page.getRecentMillis());
        }
        page.getChildrenList()
            .forEach(child -> children.merge(child.getKey(), child, DiskUsageCommand::add));
        sum.setTotal(add(sum.getTotal(), page.getTotal()));
        progress.advance(
            page.getTotal().getKeys(), Math.max(0, sum.getCount() - sum.getTotal().getKeys()));
        request.setCursor(page.getCursor());
      } while (request.getCursor().getRevision() > 0);
    } finally {
      progress.finish();
    }
    children.values().stream()
        .sorted(
            Comparator.comparingLong(child -> -child.getCurrentBytes() - child.getHistoryBytes()))
        .limit(limit)
        .forEach(sum::addChildren);
    return sum.build();
  }

  private static Usage add(Usage a, Usage b) {
    return a.toBuilder()
        .setKeys(a.getKeys() + b.getKeys())
        .setCurrentBytes(a.getCurrentBytes() + b.getCurrentBytes())
        .setHistoryBytes(a.getHistoryBytes() + b.getHistoryBytes())
        .setRecentWrites(a.getRecentWrites() + b.getRecentWrites())
        .build();
  }

  private static List<String> row(String name, Usage usage) {
    return List.of(
        name,
        Long.toString(usage.getKeys()),
        GoFormat.formatSize(usage.getCurrentBytes()),
        GoFormat.formatSize(usage.getHistoryBytes()),
        Long.toString(usage.getRecentWrites()));
  }
}
