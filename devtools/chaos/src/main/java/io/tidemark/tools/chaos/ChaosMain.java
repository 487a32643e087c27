package io.tidemark.tools.chaos;

import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.harness.ProcessCluster;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;

/**
 * The entry point of {@code scripts/chaos}. Exits with 0 if the run passed, 1 if it failed, and 2
 * on invalid flags.
 */
public final class ChaosMain {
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
    try {
      Files.createDirectories(config.directory());
    } catch (IOException e) {
      System.err.println(
          "chaos: cannot create " + config.directory() + "; choose another directory with --out.");
      return 2;
    }
    System.out.printf(
        "Starting %d members, to inject these faults for %d s with seed %d: %s.%n",
        config.members(),
        config.duration().toSeconds(),
        config.seed(),
        names(config.kinds().stream()));
    if (flags.injectsAll()) {
      String unavailable = names(Stream.of(FaultKind.values()).filter(kind -> !kind.isAvailable()));
      System.out.println(
          "unavailable on this machine: " + (unavailable.isEmpty() ? "none" : unavailable));
    }
    ResourceLeakChecker leakDetector = new ResourceLeakChecker();
    RunRecording runRecording;
    try {
      Consumer<ProcessCluster> onHealed = flags.soak ? leakDetector::sample : cluster -> {};
      runRecording = new ChaosRunner(config, System.out::println, onHealed).run();
    } catch (AssertionError | RuntimeException | ExceptionInInitializerError failure) {
      reportAbort(failure, config.directory().resolve("error.log"));
      return 1;
    }
    boolean noLeaks = !flags.soak || reportLeaks(leakDetector);
    ChaosResult result = ChaosResult.of(runRecording);
    result.writeTo(config.directory());
    System.out.printf(
        "%nThe picture of the run is %s, next to the logs.%n%n%s%n",
        config.directory().resolve("run.svg"), result.summary());
    return result.passed() && noLeaks ? 0 : 1;
  }

  private static String names(Stream<FaultKind> kinds) {
    return kinds.map(FaultKind::flagName).collect(Collectors.joining(", "));
  }

  /** Prints the cause and the remedy in one sentence, and writes the stack trace to a file. */
  private static void reportAbort(Throwable failure, Path log) throws IOException {
    try (PrintStream out = new PrintStream(log.toFile(), StandardCharsets.UTF_8)) {
      failure.printStackTrace(out);
    }
    String message = Objects.toString(failure.getMessage(), String.valueOf(failure.getCause()));
    String cause = message.lines().findFirst().orElse("");
    String remedy = "correct the cause that " + log + " shows";
    if (cause.contains("timed out") || cause.contains("DEADLINE_EXCEEDED")) {
      remedy =
          "on a busy machine, run it again with CHAOS_TIMEOUT_SCALE=5, and otherwise see " + log;
    } else if (failure.getCause() instanceof FileSystemException) {
      remedy = "set TMPDIR to a writable directory with free space";
    }
    System.out.println("FAILED: the run could not continue (" + cause + "); " + remedy + ".");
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
}
