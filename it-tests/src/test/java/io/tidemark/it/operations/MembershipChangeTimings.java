package io.tidemark.it.operations;

import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Records the duration of membership changes, and reports it with the put latency during them. Not
 * thread-safe.
 */
final class MembershipChangeTimings {
  /** The kinds of change, which are reported separately. */
  enum Kind {
    ADD_VOTER,
    ADD_LEARNER,
    PROMOTE,
    REMOVE,
    REMOVE_LEADER,
    MOVE,
    REPLACE
  }

  /**
   * The timestamps of one change, from {@link System#nanoTime}.
   *
   * @param respondedNanos when the change was known to be applied
   * @param doneNanos when every added, moved or killed member was serving
   */
  record Change(Kind kind, long startNanos, long respondedNanos, long doneNanos) {}

  private final List<Change> changes = new ArrayList<>();

  void add(Change change) {
    changes.add(change);
  }

  int size() {
    return changes.size();
  }

  /**
   * Returns a table with one row per kind of change, and a baseline row for the time between
   * changes.
   */
  String formatTable(Collection<KvOperation> history) {
    StringBuilder text = new StringBuilder();
    appendRow(
        text,
        "change",
        "number",
        "response p50/max ms",
        "done p50/max ms",
        "puts",
        "put p50/p99 ms");
    for (Kind kind : Kind.values()) {
      List<Change> selected = changes.stream().filter(change -> change.kind() == kind).toList();
      if (selected.isEmpty()) {
        continue;
      }
      List<Long> puts = putMillis(history, selected);
      appendRow(
          text,
          kind.name(),
          "" + selected.size(),
          medianAndMax(selected.stream().map(c -> c.respondedNanos() - c.startNanos())),
          medianAndMax(selected.stream().map(c -> c.doneNanos() - c.startNanos())),
          "" + puts.size(),
          quantile(puts, 0.5) + " / " + quantile(puts, 0.99));
    }
    List<Long> baseline = putMillis(history, List.of());
    appendRow(
        text,
        "none",
        "",
        "",
        "",
        "" + baseline.size(),
        quantile(baseline, 0.5) + " / " + quantile(baseline, 0.99));
    return text.toString();
  }

  private static void appendRow(StringBuilder text, String... cells) {
    text.append("%-14s %7s %20s %20s %6s %16s%n".formatted((Object[]) cells));
  }

  private static String medianAndMax(Stream<Long> nanos) {
    List<Long> millis = nanos.map(TimeUnit.NANOSECONDS::toMillis).sorted().toList();
    return quantile(millis, 0.5) + " / " + quantile(millis, 1);
  }

  /**
   * Returns the sorted latencies of the acknowledged puts that started during a selected change, or
   * between changes if {@code selected} is empty.
   */
  private List<Long> putMillis(Collection<KvOperation> history, List<Change> selected) {
    return history.stream()
        .filter(o -> o.request() instanceof KvRequest.Put && o.result().success().isPresent())
        .filter(o -> selected.isEmpty() ? !startedDuring(o, changes) : startedDuring(o, selected))
        .map(o -> TimeUnit.NANOSECONDS.toMillis(o.endNanos() - o.startNanos()))
        .sorted()
        .collect(Collectors.toList());
  }

  private static boolean startedDuring(KvOperation kvOperation, List<Change> selected) {
    return selected.stream()
        .anyMatch(c ->
            kvOperation.startNanos() - c.startNanos() >= 0
                && kvOperation.startNanos() - c.doneNanos() <= 0);
  }

  private static long quantile(List<Long> sorted, double fraction) {
    return sorted.isEmpty() ? 0 : sorted.get((int) Math.ceil(fraction * (sorted.size() - 1)));
  }
}
