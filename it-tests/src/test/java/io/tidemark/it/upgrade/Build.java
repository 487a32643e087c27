package io.tidemark.it.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A build of Tidemark that members can be started with.
 *
 * @param root the source tree in which it was built
 * @param version the Tidemark version that its launcher prints
 * @param simulatedLevel the highest feature level that it supports in place of its own, if any
 */
record Build(Path root, String version, OptionalInt simulatedLevel) {
  private static final Duration TIMEOUT = Duration.ofMinutes(15);

  /** A line of the file {@code RELEASES}. */
  record Release(String version, int maxLevel, String commit) {}

  /** Returns the build under test. */
  static Build current() {
    return of(Product.repositoryRoot());
  }

  /** Returns the last release of an earlier minor version than the build under test. */
  static Optional<Release> previousRelease() throws IOException {
    String current = current().version();
    String minor = current.substring(0, current.lastIndexOf('.') + 1);
    return releases().stream()
        .filter(release -> !release.version().startsWith(minor))
        .reduce((earlier, later) -> later);
  }

  static List<Release> releases() throws IOException {
    return Files.readAllLines(Product.repositoryRoot().resolve("RELEASES")).stream()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(line -> line.split(" ", -1))
        .map(fields -> new Release(fields[0], Integer.parseInt(fields[1]), fields[2]))
        .toList();
  }

  /** Exports a Git revision and builds it, unless an earlier run has done so. Blocks. */
  static Build ofRevision(String revision) throws IOException {
    ExternalCommand git = ExternalCommand.of("git").inDirectory(Product.repositoryRoot());
    Result parsed = git.withArgs("rev-parse", "--verify", revision + "^{commit}").run(TIMEOUT);
    assertEquals(
        0,
        parsed.exitCode(),
        () ->
            "cannot find commit %s; this test needs the Git history, so run `git fetch --unshallow` in a shallow clone: %s"
                .formatted(revision, parsed.err()));
    String commit = parsed.out().strip();
    Path root = Product.repositoryRoot().resolve("it-tests/target/releases").resolve(commit);
    Path marker = root.resolve("built");
    if (Files.notExists(marker)) {
      Path archive = Files.createDirectories(root).resolve("source.tar");
      run(git.withArgs("archive", "--output=" + archive, commit));
      run(ExternalCommand.of("tar", "-xf", archive.toString()).inDirectory(root));
      run(
          ExternalCommand.of("mvn", "-q", "-B", "-Pquick", "-Dmaven.test.skip=true")
              .withArgs("-pl", "dist", "-am", "package")
              .inDirectory(root));
      Files.createFile(marker);
    }
    return of(root);
  }

  private static Build of(Path root) {
    String text = run(ExternalCommand.of(root.resolve("scripts/tidemark").toString(), "--version"));
    return new Build(root, text.substring(text.lastIndexOf(' ')).strip(), OptionalInt.empty());
  }

  private static String run(ExternalCommand command) {
    Result result = command.run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }

  /** Simulates the release whose highest feature level is {@code level}. */
  Build upTo(FeatureLevel level) {
    return new Build(root, version, OptionalInt.of(level.number()));
  }

  /** Makes a member use this build from its next start on. */
  void install(MemberProcess member) {
    String flags = MemberProcess.JVM_FLAGS;
    if (simulatedLevel.isPresent()) {
      flags += " -Dtidemark.unsafeMaxLevel=" + simulatedLevel.getAsInt();
    }
    member.setProgram(root.resolve("scripts/tidemark"));
    member.setSpec(
        member
            .spec()
            .withEnvironment(
                Map.of(
                    "TIDEMARK_JVM_FLAGS",
                    flags,
                    "TIDEMARK_CLASSPATH",
                    Product.testHooks(root).toString())));
  }

  ExternalCommand tidemarkctl(String... arguments) {
    return ExternalCommand.of(root.resolve("scripts/tidemarkctl").toString()).withArgs(arguments);
  }
}
