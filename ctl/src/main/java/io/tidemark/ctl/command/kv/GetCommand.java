package io.tidemark.ctl.command.kv;

import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeRequest.SortOrder;
import io.tidemark.api.etcdserverpb.RangeRequest.SortTarget;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.ConsistencyOption;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.command.history.HistoryClient;
import io.tidemark.ctl.output.Printer;
import io.tidemark.ctl.output.SimplePrinter;
import io.tidemark.mvcc.model.KeyRange;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code get KEY [RANGE_END]} command. */
@Command(name = "get", description = "Get a key or a range of keys.")
public final class GetCommand extends CliCommand implements Runnable {

  @Parameters(arity = "0..*", paramLabel = "KEY [RANGE_END]", hideParamSyntax = true)
  List<String> args = List.of();

  @Option(names = "--prefix", description = "Get all keys with the prefix KEY.")
  boolean prefix;

  @Option(names = "--from-key", description = "Get all keys greater than or equal to KEY.")
  boolean fromKey;

  @Option(names = "--limit", description = "Maximum number of results.")
  long limit;

  @Option(names = "--rev", description = "Revision to read at.")
  long revision;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      description = "Time to read at: RFC 3339, or a duration ago such as 10m.")
  @Nullable String at;

  @Option(names = "--order", description = "Sort order: ASCEND or DESCEND.")
  String order = "";

  @Option(names = "--sort-by", description = "Sort target: CREATE, KEY, MODIFY, VALUE or VERSION.")
  String sortBy = "";

  @Option(names = "--keys-only", description = "Get only the keys.")
  boolean keysOnly;

  @Option(names = "--count-only", description = "Get only the number of keys.")
  boolean countOnly;

  @Option(names = "--print-value-only", description = "Print only the values.")
  boolean valuesOnly;

  @Mixin ConsistencyOption consistency = new ConsistencyOption();

  @Option(names = "--min-mod-rev", description = "Minimum mod revision.")
  long minModRevision;

  @Option(names = "--max-mod-rev", description = "Maximum mod revision.")
  long maxModRevision;

  @Option(names = "--min-create-rev", description = "Minimum create revision.")
  long minCreateRevision;

  @Option(names = "--max-create-rev", description = "Maximum create revision.")
  long maxCreateRevision;

  @Option(names = "--stream", description = "Use the RangeStream RPC, for a large range.")
  boolean stream;

  @Override
  public void run() {
    RangeRequest request = buildRequest();
    if (valuesOnly && !context().format().equals("simple")) {
      throw CommandException.badArguments("print-value-only is only for `--write-out=simple`");
    }
    Printer printer = context().printer(content());
    if (at != null && revision != 0) {
      throw CommandException.badArguments(
          "`--at` and `--rev` cannot be set at the same time, choose one");
    }
    Instant time = at == null ? null : TimeArgument.parse(at);
    try (ClusterConnection connection = context().connect()) {
      if (time != null) {
        long resolved = HistoryClient.revisionAt(connection, time, !request.getSerializable());
        request = request.toBuilder().setRevision(resolved).build();
      }
      var kv = connection.kv();
      if (stream) {
        RangeResponse.Builder merged = RangeResponse.newBuilder();
        kv.rangeStream(request).forEachRemaining(part -> merged.mergeFrom(part.getRangeResponse()));
        printer.range(merged.build());
      } else {
        printer.range(kv.range(request));
      }
    }
  }

  private SimplePrinter.Content content() {
    if (countOnly) {
      return SimplePrinter.Content.COUNT;
    }
    if (keysOnly && !valuesOnly) {
      return SimplePrinter.Content.KEYS;
    }
    return valuesOnly ? SimplePrinter.Content.VALUES : SimplePrinter.Content.ALL;
  }

  RangeRequest buildRequest() {
    if (args.isEmpty() || args.size() > 2) {
      throw CommandException.badArguments(
          "get command needs one argument as key and an optional argument as range_end");
    }
    if (keysOnly && countOnly) {
      throw CommandException.badArguments(
          "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
    }
    String end = args.size() > 1 ? args.get(1) : "";
    KeyRange range = KeyRangeArgument.of(args.get(0), end, prefix, fromKey);
    return RangeRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.rangeEnd())
        .setLimit(limit)
        .setRevision(revision)
        .setSortOrder(sortOrder())
        .setSortTarget(sortTarget())
        .setSerializable(consistency.isSerializable())
        .setKeysOnly(keysOnly)
        .setCountOnly(countOnly)
        .setMinModRevision(minModRevision)
        .setMaxModRevision(upperBound("Mod", minModRevision, maxModRevision))
        .setMinCreateRevision(minCreateRevision)
        .setMaxCreateRevision(upperBound("Create", minCreateRevision, maxCreateRevision))
        .build();
  }

  private static long upperBound(String kind, long min, long max) {
    if (max > 0 && min > max) {
      throw CommandException.badFeature(
          "getMin%sRev(=%s) > getMax%sRev(=%s)".formatted(kind, min, kind, max));
    }
    return Math.max(0, max);
  }

  private SortOrder sortOrder() {
    return switch (order.toUpperCase(Locale.ROOT)) {
      case "" -> SortOrder.NONE;
      case "ASCEND" -> SortOrder.ASCEND;
      case "DESCEND" -> SortOrder.DESCEND;
      default -> throw CommandException.badFeature("bad sort order " + order);
    };
  }

  private SortTarget sortTarget() {
    return switch (sortBy.toUpperCase(Locale.ROOT)) {
      case "", "KEY" -> SortTarget.KEY;
      case "CREATE" -> SortTarget.CREATE;
      case "MODIFY" -> SortTarget.MOD;
      case "VALUE" -> SortTarget.VALUE;
      case "VERSION" -> SortTarget.VERSION;
      default -> throw CommandException.badFeature("bad sort target " + sortBy);
    };
  }
}
