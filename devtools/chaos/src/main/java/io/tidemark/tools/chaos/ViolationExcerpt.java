package io.tidemark.tools.chaos;

import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.load.WatchRecording;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;

/** Extracts the operations, events and faults around a violation from a recording. */
final class ViolationExcerpt {
  private static final int REVISION_WINDOW = 2;
  private static final int MAX_LINES = 30;

  private final RunRecording runRecording;
  private final Violation violation;
  private final TreeMap<Long, List<String>> lines = new TreeMap<>();

  private ViolationExcerpt(RunRecording runRecording, Violation violation) {
    this.runRecording = runRecording;
    this.violation = violation;
  }

  /**
   * Returns the excerpt in chronological order. Each line starts with the seconds since the start
   * of the run.
   */
  static List<String> of(RunRecording runRecording, Violation violation) {
    ViolationExcerpt violationExcerpt = new ViolationExcerpt(runRecording, violation);
    violationExcerpt.collect();
    return violationExcerpt.lines.values().stream().flatMap(List::stream).limit(MAX_LINES).toList();
  }

  private void collect() {
    runRecording.operations().stream()
        .filter(kvOperation -> isRelated(kvOperation, violation))
        .sorted(
            Comparator.comparingLong(o ->
                Math.abs(o.result().success().orElseThrow().revision() - violation.revision())))
        .limit(12)
        .forEach(kvOperation ->
            add(
                kvOperation.startNanos(),
                String.format(
                    Locale.ROOT,
                    "%s %s -> %s (took %.1f ms)",
                    kvOperation.client(),
                    kvOperation.request(),
                    oneLine(kvOperation.result()),
                    (kvOperation.endNanos() - kvOperation.startNanos()) / 1e6)));
    for (WatchRecording watchRecording : runRecording.watchRecordings()) {
      if (watchRecording.purpose() == WatchRecording.Purpose.EVENT_LOG
          && violation.revision() > 0) {
        collect(watchRecording);
      }
    }
    if (!lines.isEmpty()) {
      long first = lines.firstKey();
      long last = lines.lastKey();
      for (FaultRecord fault : runRecording.faults()) {
        if (fault.startNanos() <= last
            && Math.max(fault.readyNanos(), fault.healedNanos()) >= first) {
          add(
              fault.startNanos(),
              "fault " + fault.scheduled() + " " + fault.members() + " injected");
          add(fault.healedNanos(), "fault " + fault.scheduled().number() + " healed");
        }
      }
    }
  }

  private void collect(WatchRecording watchRecording) {
    for (WatchRecording.TimedResponse timedResponse : watchRecording.timedResponses()) {
      timedResponse.response().getEventsList().stream()
          .filter(event ->
              Math.abs(event.getKv().getModRevision() - violation.revision()) < REVISION_WINDOW
                  && (violation.key().isEmpty()
                      || violation.key().equals(event.getKv().getKey().toStringUtf8())))
          .forEach(event ->
              add(
                  timedResponse.nanos(),
                  "m"
                      + watchRecording.member()
                      + " delivered "
                      + event.getType()
                      + " "
                      + oneLine(event.getKv())));
    }
  }

  private static boolean isRelated(KvOperation kvOperation, Violation violation) {
    return violation.revision() > 0
        && kvOperation.result().success().isPresent()
        && (violation.key().isEmpty() || kvOperation.request().touches(violation.key()))
        && Math.abs(kvOperation.result().success().get().revision() - violation.revision())
            <= REVISION_WINDOW;
  }

  private void add(long nanos, String line) {
    String stamped =
        String.format(Locale.ROOT, "%9.3f s  %s", (nanos - runRecording.startNanos()) / 1e9, line);
    lines.computeIfAbsent(nanos, n -> new ArrayList<>()).add(stamped);
  }

  private static String oneLine(Object message) {
    return message.toString().replaceAll("\\s+", " ").trim();
  }
}
