package io.tidemark.tools.chaos;

import io.tidemark.checker.Violation;
import io.tidemark.tools.chaos.checker.RecordingChecker;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.harness.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine;

/**
 * The entry point of {@code scripts/chaos}. Exits with 0 if the run passed, 1 if it failed, and 2
 * on invalid flags.
 */
public final class ChaosMain {
  private static final int MAX_PRINTED_VIOLATIONS = 10;

  private ChaosMain() {}

  /** Runs the command; see {@link ChaosFlags}. */
  public static void main(String[] arguments) throws Exception {
    System.exit(run(arguments));
  }

  private static int run(String[] arguments) throws Exception {
    ChaosFlags flags = new ChaosFlags();
    ChaosConfig config;
    try {
      new CommandLine(flags).parseArgs(arguments);
      config = flags.config();
    } catch (CommandLine.ParameterException | IllegalArgumentException e) {
      System.err.println("chaos: " + e.getMessage() + " (see scripts/chaos --help)");
      return 2;
    }
    if (flags.help) {
      CommandLine.usage(flags, System.out);
      return 0;
    }
    Files.createDirectories(config.directory());
    System.out.printf(
        "seed %d, %d members, %d s, faults %s%n",
        config.seed(),
        config.members(),
        config.duration().toSeconds(),
        config.kinds().stream().map(FaultKind::flagName).toList());
    List<String> unavailable =
        Arrays.stream(FaultKind.values())
            .filter(kind -> !kind.isAvailable())
            .map(FaultKind::flagName)
            .toList();
    if (!unavailable.isEmpty()) {
      System.out.println("unavailable on this machine: " + unavailable);
    }
    ResourceLeakChecker leakDetector = new ResourceLeakChecker();
    RunRecording runRecording;
    try {
      Consumer<ProcessCluster> onHealed = flags.soak ? leakDetector::sample : cluster -> {};
      runRecording = new ChaosRunner(config, System.out::println, onHealed).run();
    } catch (AssertionError | RuntimeException failure) {
      failure.printStackTrace(System.out);
      System.out.println(
          "FAILED: seed " + config.seed() + ": run aborted: " + firstMessageLine(failure));
      return 1;
    }
    boolean noLeaks = !flags.soak || reportLeaks(leakDetector);
    return checkAndReport(runRecording, config.directory()) && noLeaks ? 0 : 1;
  }

  private static boolean reportLeaks(ResourceLeakChecker leakDetector) {
    List<String> lines = new ArrayList<>();
    boolean noLeaks = leakDetector.check(lines);
    System.out.println("median resource usage in each third of the run:");
    lines.forEach(System.out::println);
    System.out.println(
        noLeaks
            ? "no resource leaks detected"
            : "FAILED: resource leak detected; see the rows marked GREW");
    return noLeaks;
  }

  private static String firstMessageLine(Throwable failure) {
    return String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
  }

  private static boolean checkAndReport(RunRecording runRecording, Path directory)
      throws IOException {
    List<Violation> violations = RecordingChecker.check(runRecording);
    violations.stream().limit(MAX_PRINTED_VIOLATIONS).forEach(System.out::println);
    ChaosResult result = ChaosResult.of(runRecording, violations);
    Path reportFile = directory.resolve("result.json");
    Files.writeString(reportFile, JsonReport.of(runRecording, violations, result.passed(), result));
    System.out.println("report: " + reportFile);
    System.out.println(result.summary());
    return result.passed();
  }
}
