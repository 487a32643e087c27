package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.checker.Violation;
import io.tidemark.it.chaosrun.ChaosConfig;
import io.tidemark.it.chaosrun.ChaosResult;
import io.tidemark.it.chaosrun.ChaosRunner;
import io.tidemark.it.checker.RecordingChecker;
import io.tidemark.it.checker.RecordingFile;
import io.tidemark.it.checker.RunRecording;
import io.tidemark.it.history.KvRequest;
import io.tidemark.it.nemesis.FaultKind;
import io.tidemark.it.nemesis.FaultRecord;
import io.tidemark.it.nemesis.ScheduledFault;
import io.tidemark.it.process.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Runs a list of faults under load, and asserts all that must hold for any chaos run. */
final class ChaosTestRunner {
  /** The number of faults ends a run, or else JUnit's timeout does. */
  private static final Duration NO_TIME_LIMIT = Duration.ofDays(1);

  private static final int WRITES_BETWEEN = 150;
  private static final Set<FaultKind> DEPOSE_A_LEADER =
      Set.of(FaultKind.KILL, FaultKind.ONE_WAY, FaultKind.PAUSE);

  private ChaosTestRunner() {}

  /** A new seed, unless the system property {@code it.seed} replays one. */
  static long freshSeed() {
    return Long.getLong("it.seed", System.nanoTime());
  }

  /**
   * Injects each fault that this machine supports once, in an order that follows from the seed.
   *
   * @param directory for the members' logs and the recorded history
   */
  static void run(
      long seed, int members, List<FaultKind> wanted, Duration thinkTime, Path directory)
      throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has no hook for links");
    List<FaultKind> kinds = wanted.stream().filter(FaultKind::isAvailable).toList();
    String replay = "-Dit.seed=" + seed + " replays this run; its files are in " + directory;
    System.out.printf(
        "%d members, faults %s, unavailable on this machine %s%n%s%n",
        members,
        kinds.stream().map(FaultKind::text).toList(),
        wanted.stream().filter(kind -> !kinds.contains(kind)).map(FaultKind::text).toList(),
        replay);
    ChaosConfig plan =
        new ChaosConfig(
            NO_TIME_LIMIT,
            seed,
            members,
            kinds,
            kinds.size(),
            WRITES_BETWEEN,
            thinkTime,
            directory);
    try {
      RunRecording recording = new ChaosRunner(plan, System.out::println).run();
      Path file = directory.resolve("history.jsonl.gz");
      RecordingFile.write(file, recording);
      check(recording, kinds.size());
      assertEquals(recording, RecordingFile.read(file));
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(failure.getMessage() + "\n" + replay, failure);
    }
  }

  private static void check(RunRecording recording, int faults) {
    List<Violation> violations = RecordingChecker.check(recording);
    ChaosResult verdict = ChaosResult.of(recording, violations);
    System.out.println(verdict.line());
    assertEquals(List.of(), violations.stream().limit(5).toList());
    assertTrue(verdict.passed(), verdict::line);
    assertEquals(faults, verdict.faults());
    for (FaultRecord fault : recording.faults()) {
      if (fault.step().role() == ScheduledFault.Role.LEADER
          && DEPOSE_A_LEADER.contains(fault.step().kind())) {
        assertTrue(fault.detectMillis() > 0, () -> "no new leader after " + fault);
      }
    }

    // A rule that had nothing to check proves nothing.
    assertTrue(verdict.acknowledged() >= (faults + 1) * WRITES_BETWEEN, verdict::line);
    assertTrue(verdict.watches() > 0 && verdict.holds() > 0, verdict::line);
    double succeeded = (double) verdict.comparisonsSucceeded() / verdict.comparisons();
    assertEquals(0.5, succeeded, 0.1, "share of compare-and-swaps that succeeded");
    assertServed(recording, "multi-key transaction", action -> action.puts().size() > 1);
    assertServed(
        recording, "range", a -> a instanceof KvRequest.Read r && !r.range().end().isEmpty());
    assertServed(
        recording, "read at a revision", a -> a instanceof KvRequest.Read r && r.revision() > 0);
    assertTrue(
        recording.tapes().stream().anyMatch(tape -> tape.dueRevision() > 0 && tape.end().isEmpty()),
        "no watch was checked for silence");
    assertFalse(recording.leaseStates().isEmpty(), "no lease was compared between members");
  }

  private static void assertServed(RunRecording recording, String what, Predicate<KvRequest> kind) {
    assertTrue(
        recording.operations().stream()
            .anyMatch(o -> kind.test(o.action()) && o.outcome().done().isPresent()),
        "no " + what + " was served");
  }
}
