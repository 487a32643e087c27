package io.tidemark.ctl.command.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.api.tidemarkpb.ChangesResponse;
import io.tidemark.api.tidemarkpb.HistoryRequest;
import io.tidemark.api.tidemarkpb.HistoryResponse;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.ctl.cli.ArgumentBytes;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.ConsistencyOption;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.cli.TimeArgument;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.TextTable;
import io.tidemark.mvcc.model.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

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

  @Parameters(paramLabel = "KEY")
  String key = "";

  @Option(names = "--prefix", description = "List the changes of all keys with this prefix.")
  boolean prefix;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description = "Only the changes after this time: RFC 3339, or a duration ago such as 10m.")
  @Nullable String since;

  @Option(names = "--by", paramLabel = "USER", description = "Only the changes of this user.")
  @Nullable String user;

  @Option(
      names = "--exclude",
      paramLabel = "PREFIX",
      description = "With --prefix, leave out the keys with this prefix. May be repeated.")
  List<String> excluded = new ArrayList<>();

  @Option(names = "--keys-only", description = "Leave out the diffs.")
  boolean keysOnly;

  @Option(
      names = "--limit",
      description =
          "Maximum number of changes; 0 for all. The default is 100 for a key, and all for a prefix.")
  @Nullable Integer limit;

  @Mixin ConsistencyOption consistency = new ConsistencyOption();

  /** The changes for the formats that print all at once. */
  private final HistoryResponse.Builder all = HistoryResponse.newBuilder();

  private long remaining;
  private long sinceMillis;
  private boolean printedHeadings;
  private boolean anyWithoutTime;

  @Override
  public void run() {
    if (!List.of("simple", "table", "json").contains(context().format())) {
      throw CommandException.unsupportedFormat(context().options().writeOut);
    }
    if (!prefix && !excluded.isEmpty()) {
      throw CommandException.badArguments("--exclude needs --prefix");
    }
    int wanted = limit != null ? limit : prefix ? 0 : DEFAULT_VERSIONS;
    remaining = wanted > 0 ? wanted : Long.MAX_VALUE;
    sinceMillis = since == null ? 0 : Math.max(1, TimeArgument.parse(since).toEpochMilli());
    try (ClusterConnection connection = context().connect()) {
      if (prefix) {
        listPrefix(connection);
      } else {
        listKey(connection);
      }
    }
    if (context().format().equals("table")) {
      out()
          .print(
              TextTable.render(
                  HEADINGS, all.getVersionsList().stream().map(HistoryCommand::cells).toList()));
    } else {
      context().printMessage(all.build(), headings());
    }
    out().flush();
    if (anyWithoutTime) {
      err().println("Revisions before the compact revision or from etcd have no time and no user.");
    }
    if (all.getMore()) {
      err()
          .println(
              "There are "
                  + (prefix ? "later changes" : "older versions")
                  + "; raise --limit to see them.");
    }
  }

  private void listPrefix(ClusterConnection connection) {
    KeyRange range = KeyRangeArgument.of(key, "", true, false);
    ChangesRequest.Builder request =
        ChangesRequest.newBuilder()
            .setKey(range.key())
            .setRangeEnd(range.rangeEnd())
            .setSinceMillis(sinceMillis)
            .setValues(showsValues())
            .setLinearizable(!consistency.isSerializable());
    excluded.forEach(text -> request.addExcludedPrefixes(ArgumentBytes.encode(text)));
    if (user != null) {
      request.setUser(user);
    }
    HistoryClient.forEachPage(
        connection,
        request.build(),
        page -> {
          all.setHeader(page.getHeader());
          warnIfCompacted(page);
          return page.getChangesList().stream().allMatch(this::add);
        });
  }

  private void warnIfCompacted(ChangesResponse page) {
    if (page.getCompactRevision() > 0) {
      all.setCompactRevision(page.getCompactRevision());
      out().flush();
      err()
          .println(
              "The changes before revision %d%s have been compacted."
                  .formatted(
                      page.getCompactRevision(),
                      page.getOldestTimeMillis() == 0
                          ? ""
                          : " (" + TimeArgument.format(page.getOldestTimeMillis()) + ")"));
    }
  }

  /** A version is printed once the one before it is known, which is the next to be read. */
  private void listKey(ClusterConnection connection) {
    ByteString bytes = ArgumentBytes.encode(key);
    HistoryRequest.Builder request =
        HistoryRequest.newBuilder().setKey(bytes).setLinearizable(!consistency.isSerializable());
    KeyVersion.Builder newer = null;
    HistoryResponse page;
    do {
      request.setLimit((int) Math.min(remaining, DEFAULT_VERSIONS) + 1);
      page = HistoryClient.call(connection, stub -> stub.history(request.build()));
      all.setHeader(page.getHeader()).setCompactRevision(page.getCompactRevision());
      for (KeyVersion version : page.getVersionsList()) {
        if (newer != null
            && !addIfSelected(version.hasKv() ? newer.setPrevKv(version.getKv()) : newer)) {
          return;
        }
        newer = version.toBuilder();
        newer.getKvBuilder().setKey(bytes);
        request.setBefore(version.getRevision());
      }
    } while (page.getMore());
    if (newer != null) {
      addIfSelected(newer);
    }
  }

  private boolean addIfSelected(KeyVersion.Builder version) {
    if (user != null && version.getUserHidden()) {
      throw new CommandException(
          CommandException.ERROR, "--by needs the permission to write the key; leave it out");
    }
    if ((user != null && !user.equals(version.getUser()))
        || (since != null && version.getTimeMillis() <= sinceMillis)) {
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
      all.setMore(true);
      return false;
    }
    remaining--;
    anyWithoutTime |= version.getTimeMillis() == 0;
    if (context().format().equals("simple")) {
      out()
          .print(
              headings()
                  + ROW.formatted(cells(version).toArray())
                  + (keysOnly ? "" : diff(version)));
    } else {
      all.addVersions(version);
    }
    return true;
  }

  /** Returns the headings at the first call, and nothing afterwards. */
  private String headings() {
    String line = printedHeadings ? "" : ROW.formatted(HEADINGS.toArray()).toUpperCase(Locale.ROOT);
    printedHeadings = true;
    return line;
  }

  private static String diff(KeyVersion version) {
    if (isCreation(version)) {
      return DiffPrinter.format(null, version.getKv());
    }
    if (version.hasPrevKv()) {
      return DiffPrinter.format(version.getPrevKv(), version.getDeleted() ? null : version.getKv());
    }
    return DiffPrinter.note("the previous version has been compacted")
        + (version.getDeleted() ? "" : DiffPrinter.format(null, version.getKv()));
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
