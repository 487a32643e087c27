package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.tools.chaos.ChaosConfig;
import io.tidemark.tools.chaos.ChaosResult;
import io.tidemark.tools.chaos.ChaosRunner;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.KvRequest;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.chaos.nemesis.ScheduledFault;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Injects a list of faults under load and asserts the invariants of every chaos run. */
final class ChaosTestRunner {
  /** The run ends after a fixed number of faults, or at JUnit's timeout. */
  private static final Duration NO_TIME_LIMIT = Duration.ofDays(1);

  private static final int WRITES_BETWEEN_FAULTS = 150;
  private static final Set<FaultKind> LEADER_DEPOSING_FAULTS =
      Set.of(FaultKind.KILL, FaultKind.ONE_WAY, FaultKind.PAUSE);

  /**
   * Gives a member the thread pools of a large machine, including several watch dispatchers. The
   * garbage collector keeps two threads, because more threads than processors lengthen its pauses.
   */
  private static final String MANY_PROCESSORS =
      "-XX:ActiveProcessorCount=16 -XX:ParallelGCThreads=2";

  private ChaosTestRunner() {}

  /** Returns the system property {@code it.seed} if it is set, otherwise a new seed. */
  static long newSeed() {
    return Long.getLong("it.seed", System.nanoTime());
  }

  /**
   * Injects each requested fault that this machine supports once, in an order derived from the
   * seed.
   *
   * @param directory the directory for the members' logs and the report
   */
  static void run(
      long seed, int members, List<FaultKind> requestedKinds, Duration thinkTime, Path directory)
      throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "peer proxies are not supported with etcd");
    List<FaultKind> kinds = requestedKinds.stream().filter(FaultKind::isAvailable).toList();
    System.out.printf(
        "%d members, faults %s, unavailable on this machine %s%n",
        members,
        kinds.stream().map(FaultKind::flagName).toList(),
        requestedKinds.stream()
            .filter(kind -> !kinds.contains(kind))
            .map(FaultKind::flagName)
            .toList());
    run(
        new ChaosConfig(
            NO_TIME_LIMIT,
            seed,
            members,
            false,
            kinds,
            kinds.size(),
            WRITES_BETWEEN_FAULTS,
            thinkTime,
            /* demonstration= */ false,
            directory));
  }

  /** Injects each fault once into three voters and a distant read replica, under full load. */
  static void runWithReadReplica(long seed, List<FaultKind> kinds, Path directory)
      throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd has no read replicas");
    run(
        new ChaosConfig(
            NO_TIME_LIMIT,
            seed,
            3,
            true,
            kinds,
            kinds.size(),
            WRITES_BETWEEN_FAULTS,
            ChaosConfig.FULL_LOAD_THINK_TIME,
            /* demonstration= */ false,
            directory));
  }

  private static void run(ChaosConfig config) throws IOException {
    Path directory = config.directory();
    String replayHint =
        "-Dit.seed=" + config.seed() + " replays this run; its files are in " + directory;
    System.out.println(replayHint);
    try {
      RunRecording runRecording =
          new ChaosRunner(config, System.out::println).run(ChaosTestRunner::withManyProcessors);
      check(runRecording, config);
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(failure.getMessage() + "\n" + replayHint, failure);
    }
  }

  private static MemberSpec withManyProcessors(MemberSpec member) {
    String flags = member.environment().getOrDefault("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS);
    return member.withEnvironment(Map.of("TIDEMARK_JVM_FLAGS", flags + " " + MANY_PROCESSORS));
  }

  private static void check(RunRecording runRecording, ChaosConfig config) throws IOException {
    int faults = config.kinds().size();
    ChaosResult result = ChaosResult.of(runRecording);
    System.out.println(result.summary());
    result.writeTo(config.directory());
    assertTrue(result.passed(), result::summary);
    assertEquals(faults, runRecording.faults().size());
    for (FaultRecord fault : runRecording.faults()) {
      if (fault.scheduled().role() == ScheduledFault.Role.LEADER
          && LEADER_DEPOSING_FAULTS.contains(fault.scheduled().kind())) {
        assertTrue(fault.failoverMillis() > 0, () -> "no new leader after " + fault);
      }
    }

    // Guard against a vacuous pass: every checker must have had input.
    assertTrue(result.writes().size() >= (faults + 1) * WRITES_BETWEEN_FAULTS, result::summary);
    assertFalse(runRecording.lockHolds().isEmpty(), "the lock was never held");
    double succeeded =
        runRecording.operations().stream()
            .filter(o ->
                o.request() instanceof KvRequest.Txn txn && !txn.expectedModRevisions().isEmpty())
            .flatMap(o -> o.result().success().stream())
            .mapToInt(success -> success.changed() ? 1 : 0)
            .average()
            .orElseThrow();
    assertEquals(0.5, succeeded, 0.1, "fraction of compare-and-swaps that succeeded");
    assertServed(runRecording, "multi-key transaction", kvRequest -> kvRequest.puts().size() > 1);
    assertServed(
        runRecording, "range", a -> a instanceof KvRequest.Read r && !r.range().end().isEmpty());
    assertServed(
        runRecording, "read at a revision", a -> a instanceof KvRequest.Read r && r.revision() > 0);
    assertTrue(
        runRecording.watchRecordings().stream()
            .anyMatch(
                recording -> recording.expectedRevision() > 0 && recording.endStatus().isEmpty()),
        "no watch was checked for liveness");
    assertFalse(runRecording.leaseStates().isEmpty(), "no lease was compared between members");
  }

  private static void assertServed(
      RunRecording runRecording, String description, Predicate<KvRequest> kind) {
    assertTrue(
        runRecording.operations().stream()
            .anyMatch(o -> kind.test(o.request()) && o.result().success().isPresent()),
        "no " + description + " was served");
  }
}
