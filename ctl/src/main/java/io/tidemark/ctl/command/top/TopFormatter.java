package io.tidemark.ctl.command.top;

import com.google.gson.stream.JsonWriter;
import io.tidemark.api.json.JsonText;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.output.GoJsonEncoder;
import io.tidemark.ctl.output.TextTable;
import java.io.IOException;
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
    return GoJsonEncoder.encode(
        json -> {
          json.beginObject().name("members").beginArray();
          for (TopRow row : rows) {
            write(json, row);
          }
          json.endArray().endObject();
        });
  }

  private static void write(JsonWriter json, TopRow row) throws IOException {
    json.beginObject();
    json.name("endpoint").value(row.endpoint());
    json.name("id").value(row.id());
    json.name("role").value(row.role());
    json.name("term").value(row.term());
    json.name("revision").value(row.revision());
    json.name("lag_entries").value(row.lag());
    json.name("lag_age_millis").value(row.lagMillis());
    json.name("db_size").value(row.dbSize());
    json.name("writes_per_second").value(row.writesPerSecond());
    json.name("reads_per_second").value(row.readsPerSecond());
    json.name("events_per_second").value(row.eventsPerSecond());
    json.name("fsync_millis").value(row.fsyncMillis());
    json.name("commit_millis").value(row.commitMillis());
    json.name("pending").value(row.pendingProposals());
    json.name("watchers").beginObject();
    json.name("streams").value(row.watchStreams());
    json.name("synced").value(row.synced());
    json.name("unsynced").value(row.unsynced());
    json.name("victims").value(row.victims());
    JsonText.writeStrings(json.endObject().name("errors"), row.errors());
    json.endObject();
  }
}
