package io.tidemark.ctl.command.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.api.tidemarkpb.HistoryRequest;
import io.tidemark.api.tidemarkpb.HistoryResponse;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.ConsistencyOption;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.JsonPrinter;
import io.tidemark.ctl.output.TextTable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code history KEY} and {@code history --prefix PREFIX} commands. */
@Command(
    name = "history",
    description =
        "Show when, by whom and how keys were changed: one key newest first, a prefix oldest first.")
public final class HistoryCommand extends CliCommand implements Runnable {
  private static final List<String> HEADINGS = List.of("revision", "time", "user", "change", "key");

  /** The columns have fixed widths, so that a row can be printed before the next one is read. */
  private static final String ROW = "%-8s  %-24s  %-12s  %-7s  %s\n";

  private static final int DEFAULT_VERSIONS = 100;

  @Mixin ChangeSelection selection = new ChangeSelection();
  @Mixin DiffPrinter diffs = new DiffPrinter();

  @Option(names = "--keys-only", description = "Leave out the diffs.")
  boolean keysOnly;

  @Option(
      names = "--limit",
      description =
          "Maximum number of changes; 0 for all. The default is 100 for a key, and all for a prefix.")
  @Nullable Integer limit;

  @Mixin ConsistencyOption consistency = new ConsistencyOption();

  /** What the responses say apart from the changes. */
  private final HistoryResponse.Builder summary = HistoryResponse.newBuilder();

  /** A table needs all rows for the widths of its columns. */
  private final List<List<String>> rows = new ArrayList<>();

  private final Set<ByteString> createdInRevision = new HashSet<>();
  private long diffedRevision;
  private long remaining;
  private long sinceMillis;
  private long untilMillis;
  private boolean printedAny;
  private boolean anyWithoutTime;

  @Override
  public void run() {
    if (!List.of("simple", "table", "json").contains(context().format())) {
      throw CommandException.unsupportedFormat(context().options().writeOut);
    }
    selection.validate();
    int wanted = limit != null ? limit : selection.isSingleKey() ? DEFAULT_VERSIONS : 0;
    remaining = wanted > 0 ? wanted : Long.MAX_VALUE;
    sinceMillis =
        selection.since == null
            ? 0
            : Math.max(1, TimeArgument.parse(selection.since).toEpochMilli());
    untilMillis =
        selection.until == null
            ? Long.MAX_VALUE
            : TimeArgument.parse(selection.until).toEpochMilli();
    try (ClusterConnection connection = context().connect()) {
      if (selection.isSingleKey()) {
        listKey(connection);
      } else {
        listPrefix(connection);
      }
    }
    out().print(ending());
    out().flush();
    if (anyWithoutTime) {
      err().println("Revisions before the compact revision or from etcd have no time and no user.");
    }
    if (summary.getMore()) {
      err()
          .println(
              "There are "
                  + (selection.isSingleKey() ? "older versions" : "later changes")
                  + "; raise --limit to see them.");
    }
  }

  private void listPrefix(ClusterConnection connection) {
    ChangesRequest.Builder request =
        selection
            .toRequest()
            .setSinceMillis(sinceMillis)
            .setValues(showsValues())
            .setLinearizable(!consistency.isSerializable());
    if (selection.firstRevision() > 0) {
      request.getCursorBuilder().setRevision(selection.firstRevision());
    }
    HistoryClient.forEachPage(
        connection,
        request.build(),
        page -> {
          summary.setHeader(page.getHeader());
          if (page.getCompactRevision() > 0) {
            warnOfCompaction(page.getCompactRevision(), page.getOldestTimeMillis());
          }
          for (KeyVersion change : page.getChangesList()) {
            if (isAfterTheEnd(change)
                || (selection.matches(change.getKv().getKey()) && !add(change))) {
              return false;
            }
          }
          return page.getCursor().getRevision() <= selection.lastRevision();
        });
  }

  private boolean isAfterTheEnd(KeyVersion change) {
    return change.getRevision() > selection.lastRevision() || change.getTimeMillis() > untilMillis;
  }

  private void warnOfCompaction(long revision, long timeMillis) {
    summary.setCompactRevision(revision);
    out().flush();
    err()
        .println(
            "The changes before revision %d%s have been compacted."
                .formatted(
                    revision, timeMillis == 0 ? "" : " (" + TimeArgument.format(timeMillis) + ")"));
  }

  /** A version is printed once the one before it is known, which is the next to be read. */
  private void listKey(ClusterConnection connection) {
    ByteString bytes = selection.range().key();
    HistoryRequest.Builder request =
        HistoryRequest.newBuilder().setKey(bytes).setLinearizable(!consistency.isSerializable());
    KeyVersion.Builder newer = null;
    HistoryResponse page;
    do {
      request.setLimit((int) Math.min(remaining, DEFAULT_VERSIONS) + 1);
      page = HistoryClient.call(connection, stub -> stub.history(request.build()));
      summary.setHeader(page.getHeader()).setCompactRevision(page.getCompactRevision());
      for (KeyVersion version : page.getVersionsList()) {
        if (newer == null
            && (!selection.matches(bytes) || (selection.deleted && !version.getDeleted()))) {
          return;
        }
        if (newer != null
            && !addIfSelected(version.hasKv() ? newer.setPrevKv(version.getKv()) : newer)) {
          return;
        }
        newer = version.toBuilder();
        newer.getKvBuilder().setKey(bytes);
        request.setBefore(version.getRevision());
      }
    } while (page.getMore());
    if (newer != null && !addIfSelected(newer)) {
      return;
    }
    long compacted = page.getCompactRevision();
    if (compacted > 1 && startsBefore(connection, compacted, newer)) {
      warnOfCompaction(compacted, 0);
    }
  }

  /** Returns whether the selected part of a key's history begins before the compact revision. */
  private boolean startsBefore(
      ClusterConnection connection, long compacted, KeyVersion.@Nullable Builder oldest) {
    if (selection.firstRevision() > 0) {
      return selection.firstRevision() < compacted;
    }
    if (sinceMillis > 0) {
      return sinceMillis < HistoryClient.search(connection, 1, false).getOldestTimeMillis();
    }
    // A version that created the key is where a reader expects the history to end.
    return oldest == null || !isCreation(oldest.build());
  }

  private boolean addIfSelected(KeyVersion.Builder version) {
    String user = selection.user;
    if (user != null && version.getUserHidden()) {
      throw CommandException.failure("--by needs the permission to write the key; leave it out");
    }
    if (version.getRevision() < selection.firstRevision()) {
      return false;
    }
    if ((user != null && !user.equals(version.getUser()))
        || (sinceMillis > 0 && version.getTimeMillis() <= sinceMillis)
        || isAfterTheEnd(version.build())) {
      return true;
    }
    if (!showsValues()) {
      version.clearPrevKv().getKvBuilder().clearValue();
    }
    return add(version.build());
  }

  private boolean showsValues() {
    return !keysOnly && !context().format().equals("table");
  }

  /** Adds a change to the output, or returns false if the limit has been reached. */
  private boolean add(KeyVersion version) {
    if (remaining == 0) {
      summary.setMore(true);
      return false;
    }
    remaining--;
    anyWithoutTime |= version.getTimeMillis() == 0;
    switch (context().format()) {
      case "table" -> rows.add(cells(version));
      case "json" ->
          out()
              .print(
                  (printedAny ? "," : jsonStart() + ",\"versions\":[")
                      + JsonPrinter.toJson(withoutSecrets(version)));
      default ->
          out()
              .print(
                  headings()
                      + ROW.formatted(cells(version).toArray())
                      + (keysOnly ? "" : diff(version)));
    }
    printedAny = true;
    return true;
  }

  /** The JSON is that of one {@link HistoryResponse}, but no more than a page is held at a time. */
  private String jsonStart() {
    return "{\"header\":" + JsonPrinter.toJson(summary.getHeader());
  }

  private String ending() {
    return switch (context().format()) {
      case "table" -> TextTable.render(HEADINGS, rows);
      case "json" ->
          (printedAny ? "]" : jsonStart())
              + (summary.getMore() ? ",\"more\":true" : "")
              + (summary.getCompactRevision() == 0
                  ? ""
                  : ",\"compact_revision\":" + summary.getCompactRevision())
              + "}\n";
      default -> headings();
    };
  }

  private KeyVersion withoutSecrets(KeyVersion version) {
    KeyVersion.Builder shown = version.toBuilder().setKv(diffs.withoutSecret(version.getKv()));
    return (version.hasPrevKv() ? shown.setPrevKv(diffs.withoutSecret(version.getPrevKv())) : shown)
        .build();
  }

  /** Returns the headings, unless a row has been printed. */
  private String headings() {
    return printedAny ? "" : ROW.formatted(HEADINGS.toArray()).toUpperCase(Locale.ROOT);
  }

  private String diff(KeyVersion version) {
    if (version.getRevision() != diffedRevision) {
      diffedRevision = version.getRevision();
      createdInRevision.clear();
    }
    if (version.getDeleted() && createdInRevision.contains(version.getKv().getKey())) {
      return DiffPrinter.note("the same revision has created the key");
    }
    if (isCreation(version)) {
      createdInRevision.add(version.getKv().getKey());
      return diffs.format(null, version.getKv());
    }
    if (version.hasPrevKv()) {
      return diffs.format(version.getPrevKv(), version.getDeleted() ? null : version.getKv());
    }
    return DiffPrinter.note("the previous version has been compacted")
        + (version.getDeleted() ? "" : diffs.format(null, version.getKv()));
  }

  private static boolean isCreation(KeyVersion version) {
    return !version.getDeleted() && version.getKv().getVersion() == 1;
  }

  private static List<String> cells(KeyVersion version) {
    String change;
    if (version.getDeleted()) {
      change = version.getLeaseExpired() ? "expired" : "deleted";
    } else {
      change = isCreation(version) ? "created" : "updated";
    }
    return List.of(
        Long.toString(version.getRevision()),
        version.getTimeMillis() == 0 ? "-" : TimeArgument.format(version.getTimeMillis()),
        formatUser(version),
        change,
        GoFormat.quote(version.getKv().getKey()));
  }

  private static String formatUser(KeyVersion version) {
    if (version.getUserHidden()) {
      return "(hidden)";
    }
    return version.getUser().isEmpty() ? "-" : GoFormat.quote(version.getUser());
  }
}
