package io.tidemark.it.support;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.checker.EventLog;
import io.tidemark.checker.Violation;
import io.tidemark.checker.WatchChecker;
import io.tidemark.tools.chaos.history.HistoryChecker;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.client.WatchProbe;
import java.util.List;
import java.util.stream.Collectors;

/** Assertions that a history or a watch has no violation; a failure shows the first few. */
public final class HistoryAssertions {
  private static final int MAX_REPORTED = 5;

  private HistoryAssertions() {}

  public static void assertHistory(EventLog log, List<KvOperation> operations) {
    assertNoViolations(HistoryChecker.check(log, operations));
  }

  /**
   * Asserts that one watch on a stream has no violations and has delivered all events up to
   * revision {@code until}.
   */
  public static void assertWatch(
      EventLog log, WatchCreateRequest request, long watchId, WatchProbe probe, long until) {
    assertNoViolations(WatchChecker.check(log, request, watchId, probe.responses(), until));
  }

  private static void assertNoViolations(List<Violation> violations) {
    String summary =
        violations.stream()
            .limit(MAX_REPORTED)
            .map(Violation::toString)
            .collect(Collectors.joining("\n"));
    assertEquals("", summary, () -> violations.size() + " violations");
  }
}
