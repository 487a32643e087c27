package io.tidemark.it.chaosrun;

import io.tidemark.checker.Violation;
import io.tidemark.it.checker.RecordingChecker;
import io.tidemark.it.checker.RecordingFile;
import io.tidemark.it.checker.RunRecording;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.nemesis.FaultKind;
import io.tidemark.it.report.HtmlReport;
import io.tidemark.it.report.JsonReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** {@code scripts/chaos}. Exit codes: 0 nothing is wrong, 1 something is, 2 wrong flags. */
public final class ChaosMain {
  private static final int SHOWN = 10;

  private ChaosMain() {}

  /** Runs it; see {@link ChaosFlags#USAGE}. */
  public static void main(String[] arguments) throws Exception {
    System.exit(run(arguments));
  }

  private static int run(String[] arguments) throws Exception {
    ChaosFlags flags;
    try {
      flags = ChaosFlags.parse(arguments);
    } catch (IllegalArgumentException wrong) {
      System.err.println("chaos: " + wrong.getMessage() + " (see scripts/chaos --help)");
      return 2;
    }
    if (flags.help()) {
      System.out.print(ChaosFlags.USAGE);
      return 0;
    }
    if (flags.recheck() != null) {
      RunRecording recording = RecordingFile.read(flags.recheck());
      return judge(recording, flags.plan().directory()) ? 0 : 1;
    }
    ChaosConfig plan = flags.plan();
    Files.createDirectories(plan.directory());
    System.out.printf(
        "seed %d, %d members, %d s, faults %s%n",
        plan.seed(),
        plan.members(),
        plan.time().toSeconds(),
        plan.kinds().stream().map(FaultKind::text).toList());
    List<String> unavailable =
        Arrays.stream(FaultKind.values())
            .filter(kind -> !kind.isAvailable())
            .map(FaultKind::text)
            .toList();
    if (!unavailable.isEmpty()) {
      System.out.println("unavailable on this machine: " + unavailable);
    }
    ResourceLeakChecker footprints = new ResourceLeakChecker();
    RunRecording recording;
    try {
      Consumer<ProcessCluster> healed = flags.soak() ? footprints::look : cluster -> {};
      recording = new ChaosRunner(plan, System.out::println, healed).run();
    } catch (AssertionError | RuntimeException broken) {
      broken.printStackTrace(System.out);
      System.out.println("FAILED: seed " + plan.seed() + ": the run broke off: " + first(broken));
      return 1;
    }
    Path history = plan.directory().resolve("history.jsonl.gz");
    RecordingFile.write(history, recording);
    System.out.println("history: " + history);
    boolean flat = !flags.soak() || isFlat(footprints);
    return judge(recording, plan.directory()) && flat ? 0 : 1;
  }

  private static boolean isFlat(ResourceLeakChecker footprints) {
    List<String> lines = new ArrayList<>();
    boolean flat = footprints.judge(lines);
    System.out.println("held, in the three thirds of the run:");
    lines.forEach(System.out::println);
    System.out.println(flat ? "nothing grew" : "FAILED: see what grew");
    return flat;
  }

  private static String first(Throwable broken) {
    return String.valueOf(broken.getMessage()).lines().findFirst().orElse("");
  }

  private static boolean judge(RunRecording recording, Path directory) throws IOException {
    List<Violation> violations = RecordingChecker.check(recording);
    violations.stream().limit(SHOWN).forEach(System.out::println);
    ChaosResult verdict = ChaosResult.of(recording, violations);
    Files.createDirectories(directory);
    Path page = directory.resolve("report.html");
    Files.writeString(page, HtmlReport.of(recording, violations, verdict.line()));
    Files.writeString(
        directory.resolve("result.json"),
        JsonReport.of(recording, violations, verdict.passed(), verdict));
    System.out.println("report: " + page);
    System.out.println(verdict.line());
    return verdict.passed();
  }
}
