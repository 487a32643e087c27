package io.tidemark.ctl.command.cluster;

import com.google.gson.stream.JsonWriter;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.MembersResponse;
import io.tidemark.api.tidemarkpb.WatcherInfo;
import io.tidemark.api.tidemarkpb.WatcherList;
import io.tidemark.common.io.JsonText;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.TextTable;
import io.tidemark.mvcc.model.KeyRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code watchers [KEY [RANGE_END]]} command. One member collects the watchers of all. */
@Command(
    name = "watchers",
    description = "List the watchers of a key, or of any key, on all members, slowest first.")
public final class WatchersCommand extends CliCommand implements Runnable {
  private static final List<String> HEADINGS =
      List.of("member", "client", "user", "range", "state", "pending", "next revision", "lag");
  private static final String UNKNOWN = "unknown";

  @Parameters(index = "0", arity = "0..1", paramLabel = "KEY")
  String key = "";

  @Parameters(index = "1", arity = "0..1", paramLabel = "RANGE_END")
  String rangeEnd = "";

  @Option(names = "--prefix", description = "List the watchers of any key with the prefix KEY.")
  boolean prefix;

  @Option(
      names = "--from-key",
      description = "List the watchers of any key greater than or equal to KEY.")
  boolean fromKey;

  private record Row(long nextRevision, List<String> cells) {}

  @Override
  public void run() {
    MembersResponse response = fetch();
    switch (context().format()) {
      case "simple" -> out().print(TextTable.renderPlain(HEADINGS, rows(response)));
      case "table" -> out().print(TextTable.render(HEADINGS, rows(response)));
      case "json" -> out().println(JsonText.of(json -> writeJson(json, response)));
      default -> throw CommandException.unsupportedFormat(context().format());
    }
    out().flush();
    reportOmissions(response);
  }

  private MembersResponse fetch() {
    KeyRange range =
        key.isEmpty() && rangeEnd.isEmpty()
            ? KeyRange.ALL
            : KeyRangeArgument.of(key, rangeEnd, prefix, fromKey);
    MembersRequest.Builder request = MembersRequest.newBuilder();
    request.getWatchersBuilder().setKey(range.key()).setRangeEnd(range.rangeEnd());
    return context()
        .callTidemark(
            "listing watchers", connection -> connection.console().members(request.build()));
  }

  private void reportOmissions(MembersResponse response) {
    List<String> unknown = new ArrayList<>();
    for (MemberView view : response.getMembersList()) {
      WatcherList list = view.getStatus().getWatcherList();
      if (!view.getStatus().hasWatcherList()) {
        unknown.add(name(view) + " (" + unknownCause(view) + ")");
      } else if (list.getCount() > list.getSlowestCount()) {
        err()
            .printf(
                "%s has %s matching watchers; the slowest %s are shown.%n",
                name(view), list.getCount(), list.getSlowestCount());
      }
    }
    if (!unknown.isEmpty()) {
      throw CommandException.failure("watchers are unknown on " + String.join(", ", unknown));
    }
  }

  private static String unknownCause(MemberView view) {
    return view.hasStatus() ? "too busy" : "no response";
  }

  private static List<List<String>> rows(MembersResponse response) {
    List<Row> rows = new ArrayList<>();
    for (MemberView view : response.getMembersList()) {
      if (!view.getStatus().hasWatcherList()) {
        rows.add(new Row(0, List.of(name(view), "-", "-", "-", UNKNOWN, "-", "-", UNKNOWN)));
      }
      for (WatcherInfo watcher : view.getStatus().getWatcherList().getSlowestList()) {
        List<String> cells =
            List.of(
                name(view),
                watcher.getClient().isEmpty() ? "internal" : watcher.getClient(),
                watcher.getUser().isEmpty() ? "-" : GoFormat.quote(watcher.getUser()),
                range(watcher) + (watcher.getRangeTruncated() ? " (truncated)" : ""),
                watcher.getState(),
                Integer.toString(watcher.getPendingEvents()),
                Long.toString(watcher.getNextRevision()),
                Objects.toString(lag(response, watcher), UNKNOWN));
        rows.add(new Row(watcher.getNextRevision(), cells));
      }
    }
    return rows.stream()
        .sorted(Comparator.comparingLong(Row::nextRevision))
        .map(Row::cells)
        .toList();
  }

  /** Quotes the keys, because a client could put terminal escape sequences into them. */
  private static String range(WatcherInfo watcher) {
    KeyRange range = new KeyRange(watcher.getKey(), watcher.getRangeEnd());
    String first = GoFormat.quote(range.key());
    if (range.isSingle()) {
      return first;
    }
    if (range.isUnbounded()) {
      return "from " + first;
    }
    return range.equals(KeyRange.prefix(range.key()))
        ? "prefix " + first
        : "[" + first + ", " + GoFormat.quote(range.rangeEnd()) + ")";
  }

  private static void writeJson(JsonWriter json, MembersResponse response) throws IOException {
    json.beginObject().name("members").beginArray();
    for (MemberView view : response.getMembersList()) {
      json.beginObject().name("name").value(name(view));
      if (view.getStatus().hasWatcherList()) {
        WatcherList list = view.getStatus().getWatcherList();
        json.name("count").value(list.getCount()).name("watchers").beginArray();
        for (WatcherInfo watcher : list.getSlowestList()) {
          json.beginObject().name("watch_id").value(watcher.getWatchId());
          json.name("client").value(watcher.getClient());
          json.name("user").value(watcher.getUser());
          json.name("key").value(JsonText.base64(watcher.getKey()));
          json.name("range_end").value(JsonText.base64(watcher.getRangeEnd()));
          json.name("range_truncated").value(watcher.getRangeTruncated());
          json.name("state").value(watcher.getState());
          json.name("pending_events").value(watcher.getPendingEvents());
          json.name("next_revision").value(watcher.getNextRevision());
          json.name("lag").value(lag(response, watcher)).endObject();
        }
        json.endArray();
      } else {
        json.name(UNKNOWN).value(unknownCause(view));
      }
      json.endObject();
    }
    json.endArray().endObject();
  }

  /** Returns the revisions by which a watcher trails the leader, or null without a leader. */
  private static @Nullable Long lag(MembersResponse response, WatcherInfo watcher) {
    long leader = response.getLeaderRevision();
    return leader == 0 ? null : Math.max(0, leader + 1 - watcher.getNextRevision());
  }

  /** A member has no name until it has started. */
  private static String name(MemberView view) {
    String name = view.getMember().getName();
    return name.isEmpty() ? Long.toHexString(view.getMember().getID()) : name;
  }
}
