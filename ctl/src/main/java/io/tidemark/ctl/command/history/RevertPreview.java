package io.tidemark.ctl.command.history;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.output.JsonPrinter;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Prints and counts what a revert is about to do, as text or as one JSON object. Not thread-safe.
 */
final class RevertPreview {
  private final PrintStream out;
  private final DiffPrinter diffs;
  private final boolean json;
  private long changes;
  private long skipped;
  private final List<ByteString> changedSince = new ArrayList<>();

  RevertPreview(PrintStream out, DiffPrinter diffs, boolean json) {
    this.out = out;
    this.diffs = diffs;
    this.json = json;
  }

  long changes() {
    return changes;
  }

  long skipped() {
    return skipped;
  }

  void change(KeyRevert change) {
    if (json) {
      Map<String, Object> item = newItem(change.action(), change.key());
      put(item, "current", change.current());
      put(item, "target", change.target());
      print(item);
    } else {
      out.print(
          change.action()
              + " "
              + GoFormat.quote(change.key())
              + "\n"
              + diffs.format(change.current(), change.target()));
    }
    changes++;
  }

  void skip(ByteString key, String reason) {
    if (json) {
      Map<String, Object> item = newItem("skip", key);
      item.put("reason", reason);
      print(item);
    } else {
      out.print("skip " + GoFormat.quote(key) + ": " + reason + "\n");
    }
    skipped++;
  }

  void skipChangedSince(ByteString key) {
    skip(key, "it has changed since");
    changedSince.add(key);
  }

  List<ByteString> changedSince() {
    return changedSince;
  }

  /** Returns how to revert the keys that have changed since, or nothing if there are none. */
  String adviceForChangedKeys(long target) {
    return changedSince.isEmpty()
        ? ""
        : "To discard the later changes of a key as well, run: revert %s --to-revision %s\n"
            .formatted(
                changedSince.size() == 1 ? GoFormat.quote(changedSince.get(0)) : "KEY", target);
  }

  /** Prints the totals, after a title for the text format. */
  void finish(String title, RevertPlan plan) {
    if (json) {
      out.print(
          (changes + skipped == 0 ? "{\"changes\":[" : "")
              + "],\"revision\":%s,\"target_revision\":%s,\"to_change\":%s,\"skipped\":%s}\n"
                  .formatted(plan.from(), plan.target(), changes, skipped));
    } else {
      out.print(title + ": " + keys(changes) + " to change, " + skipped + " skipped\n");
    }
    out.flush();
  }

  static String keys(long count) {
    return count + (count == 1 ? " key" : " keys");
  }

  private static Map<String, Object> newItem(String action, ByteString key) {
    Map<String, Object> item = new LinkedHashMap<>();
    item.put("action", action);
    item.put("key", key);
    return item;
  }

  private void put(Map<String, Object> item, String name, @Nullable KeyValue kv) {
    if (kv != null) {
      item.put(name, diffs.withoutSecret(kv));
    }
  }

  private void print(Map<String, Object> item) {
    out.print((changes + skipped == 0 ? "{\"changes\":[" : ",") + JsonPrinter.toJson(item));
  }
}
