package io.tidemark.ctl.command.history;

import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.values.Line;
import io.tidemark.values.Meter;
import io.tidemark.values.Values;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Formats the difference between two states of a key for a terminal, and holds the option for that.
 */
final class DiffPrinter {
  private static final int MAX_DIFF_LINES = 400;

  /** A value that is created or deleted is all one change, so its start suffices. */
  private static final int MAX_VALUE_LINES = 10;

  @Option(names = "--show-secrets", description = "Show the data of Kubernetes Secrets.")
  boolean showsSecrets;

  /**
   * Returns a key-value for JSON, which has no value if that is a Secret that must not be shown.
   */
  KeyValue withoutSecret(KeyValue kv) {
    return !showsSecrets && new Values(Meter.NONE, false).isSecret(kv.getValue())
        ? kv.toBuilder().clearValue().build()
        : kv;
  }

  /** Returns indented lines. Each state is null if the key does not exist in it. */
  String format(@Nullable KeyValue before, @Nullable KeyValue after) {
    StringBuilder text = new StringBuilder();
    int maxLines = before == null || after == null ? MAX_VALUE_LINES : MAX_DIFF_LINES;
    for (Line line :
        new Values(Meter.NONE, showsSecrets)
            .diff(
                before == null ? null : before.getValue(),
                after == null ? null : after.getValue(),
                maxLines)) {
      text.append(line(line.kind(), line.text()));
    }
    long oldLease = before == null ? 0 : before.getLease();
    if (after != null && after.getLease() != oldLease) {
      text.append(
          note(
              after.getLease() == 0
                  ? "without a lease"
                  : "with lease %016x".formatted(after.getLease())));
    }
    return text.toString();
  }

  static String note(String text) {
    return line(Line.Kind.NOTE, text);
  }

  private static String line(Line.Kind kind, String text) {
    return "    " + kind.sign() + " " + GoFormat.escapeUnprintable(text) + "\n";
  }
}
