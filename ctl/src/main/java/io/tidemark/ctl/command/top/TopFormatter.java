package io.tidemark.ctl.command.top;

import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.output.GoJsonEncoder;
import io.tidemark.ctl.output.TextTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats the rows of {@code top} as text or JSON. Stateless. */
final class TopFormatter {
  static final List<String> HEADINGS =
      List.of(
          "endpoint",
          "role",
          "term",
          "revision",
          "lag",
          "lag age",
          "db size",
          "writes/s",
          "reads/s",
          "events/s",
          "fsync",
          "commit",
          "pending",
          "synced",
          "unsynced",
          "victims",
          "errors");

  private static final String UNKNOWN = "-";

  private TopFormatter() {}

  /** Returns the cells of a row in the order of {@link #HEADINGS}. */
  static List<String> cells(TopRow row) {
    return List.of(
        row.endpoint(),
        row.role(),
        formatLong(row.term()),
        formatLong(row.revision()),
        formatLong(row.lag()),
        row.lagMillis() == null
            ? UNKNOWN
            : GoFormat.formatDuration(Duration.ofMillis(row.lagMillis())),
        row.dbSize() == null ? UNKNOWN : GoFormat.formatSize(row.dbSize()),
        formatRate(row.writesPerSecond()),
        formatRate(row.readsPerSecond()),
        formatRate(row.eventsPerSecond()),
        formatMillis(row.fsyncMillis()),
        formatMillis(row.commitMillis()),
        formatLong(row.pendingProposals()),
        formatLong(row.synced()),
        formatLong(row.unsynced()),
        formatLong(row.victims()),
        String.join(", ", row.errors()));
  }

  private static String formatLong(@Nullable Long value) {
    return value == null ? UNKNOWN : value.toString();
  }

  private static String formatRate(@Nullable Double value) {
    return value == null ? UNKNOWN : String.format(Locale.ROOT, "%.0f", value);
  }

  private static String formatMillis(@Nullable Double value) {
    return value == null ? UNKNOWN : String.format(Locale.ROOT, "%.1fms", value);
  }

  /** Returns aligned columns separated by two spaces, without trailing whitespace. */
  static String toPlainText(List<TopRow> rows) {
    List<List<String>> lines = new ArrayList<>();
    lines.add(HEADINGS.stream().map(name -> name.toUpperCase(Locale.ROOT)).toList());
    rows.forEach(row -> lines.add(cells(row)));
    int[] widths = new int[HEADINGS.size()];
    for (List<String> line : lines) {
      for (int column = 0; column < widths.length; column++) {
        widths[column] = Math.max(widths[column], line.get(column).length());
      }
    }
    StringBuilder text = new StringBuilder();
    for (List<String> line : lines) {
      StringBuilder built = new StringBuilder();
      for (int column = 0; column < widths.length; column++) {
        String cell = line.get(column);
        built.append(cell).append(" ".repeat(widths[column] - cell.length() + 2));
      }
      text.append(built.toString().stripTrailing()).append('\n');
    }
    return text.toString();
  }

  static String toTable(List<TopRow> rows) {
    return TextTable.render(HEADINGS, rows.stream().map(TopFormatter::cells).toList());
  }

  /** Returns one JSON object; unknown values are null. */
  static String toJson(List<TopRow> rows) {
    StringBuilder json = new StringBuilder("{\"members\":[");
    String separator = "";
    for (TopRow row : rows) {
      json.append(separator);
      append(json, row);
      separator = ",";
    }
    return json.append("]}").toString();
  }

  private static void append(StringBuilder json, TopRow row) {
    json.append("{\"endpoint\":").append(GoJsonEncoder.quote(row.endpoint()));
    json.append(",\"id\":").append(GoJsonEncoder.quote(row.id()));
    json.append(",\"role\":").append(GoJsonEncoder.quote(row.role()));
    json.append(",\"term\":").append(row.term());
    json.append(",\"revision\":").append(row.revision());
    json.append(",\"lag_entries\":").append(row.lag());
    json.append(",\"lag_age_millis\":").append(row.lagMillis());
    json.append(",\"db_size\":").append(row.dbSize());
    json.append(",\"writes_per_second\":").append(row.writesPerSecond());
    json.append(",\"reads_per_second\":").append(row.readsPerSecond());
    json.append(",\"events_per_second\":").append(row.eventsPerSecond());
    json.append(",\"fsync_millis\":").append(row.fsyncMillis());
    json.append(",\"commit_millis\":").append(row.commitMillis());
    json.append(",\"pending\":").append(row.pendingProposals());
    json.append(",\"watchers\":{\"streams\":").append(row.watchStreams());
    json.append(",\"synced\":").append(row.synced());
    json.append(",\"unsynced\":").append(row.unsynced());
    json.append(",\"victims\":").append(row.victims());
    json.append("},\"errors\":[");
    json.append(String.join(",", row.errors().stream().map(GoJsonEncoder::quote).toList()));
    json.append("]}");
  }
}
