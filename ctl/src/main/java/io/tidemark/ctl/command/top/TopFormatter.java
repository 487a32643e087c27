package io.tidemark.ctl.command.top;

import com.google.gson.stream.JsonWriter;
import io.tidemark.api.tidemarkpb.ClientUsage;
import io.tidemark.common.io.JsonText;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.output.TextTable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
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

  private static final List<String> CLIENT_HEADINGS =
      List.of(
          "client",
          "member",
          "requests/s",
          "received/s",
          "sent/s",
          "queue",
          "rejected/s",
          "synced",
          "unsynced",
          "victims");
  private static final int MAX_CLIENT_ROWS = 20;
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

  /**
   * Returns the table of members and, if there are clients, a table of the most active ones.
   *
   * @param borders whether to draw the tables' borders
   */
  static String toText(List<TopRow> rows, List<TopClient> clients, boolean borders) {
    BiFunction<List<String>, List<List<String>>, String> table =
        borders ? TextTable::render : TextTable::renderPlain;
    String members = table.apply(HEADINGS, rows.stream().map(TopFormatter::cells).toList());
    List<List<String>> clientRows =
        clients.stream().limit(MAX_CLIENT_ROWS).map(TopFormatter::clientCells).toList();
    return clients.isEmpty() ? members : members + "\n" + table.apply(CLIENT_HEADINGS, clientRows);
  }

  private static List<String> clientCells(TopClient client) {
    ClientUsage usage = client.usage();
    return List.of(
        usage.getName(),
        client.member(),
        formatRate(usage.getRequestsPerSecond()),
        GoFormat.formatSize(Math.round(usage.getReceivedBytesPerSecond())),
        GoFormat.formatSize(Math.round(usage.getSentBytesPerSecond())),
        formatMillis(usage.getQueueMillis()),
        formatRate(usage.getRejectionsPerSecond()),
        String.valueOf(usage.getSynced()),
        String.valueOf(usage.getUnsynced()),
        String.valueOf(usage.getVictims()));
  }

  /** Returns one JSON object; unknown values are null. */
  static String toJson(List<TopRow> rows, List<TopClient> clients) {
    return JsonText.of(json -> {
      json.beginObject().name("members").beginArray();
      for (TopRow row : rows) {
        write(json, row);
      }
      json.endArray().name("clients").beginArray();
      for (TopClient client : clients) {
        writeClient(json, client);
      }
      json.endArray().endObject();
    });
  }

  private static void writeClient(JsonWriter json, TopClient client) throws IOException {
    ClientUsage usage = client.usage();
    json.beginObject();
    json.name("client").value(usage.getName());
    json.name("member").value(client.member());
    json.name("requests").value(usage.getRequests());
    json.name("rejections").value(usage.getRejections());
    json.name("requests_per_second").value(usage.getRequestsPerSecond());
    json.name("received_bytes_per_second").value(usage.getReceivedBytesPerSecond());
    json.name("sent_bytes_per_second").value(usage.getSentBytesPerSecond());
    json.name("queue_millis").value(usage.getQueueMillis());
    json.name("rejections_per_second").value(usage.getRejectionsPerSecond());
    json.name("watchers").beginObject();
    json.name("streams").value(usage.getWatchStreams());
    json.name("synced").value(usage.getSynced());
    json.name("unsynced").value(usage.getUnsynced());
    json.name("victims").value(usage.getVictims());
    json.endObject().endObject();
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
