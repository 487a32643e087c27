package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.fixtures.TestLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that this build applies the {@link ApplyCorpus} of each level as it was recorded. */
@Tag("slow")
final class ApplyCorpusTest {
  private static final SupportedLevels BUILD = SupportedLevels.IMPLEMENTED;
  private static final int RAISE_KIND = KindCase.RAISE_FEATURE_LEVEL.getNumber();

  /** The section that reaches each field of {@link ApplyLimits}, in the order of the fields. */
  private static final List<String> LIMIT_SECTIONS =
      List.of(
          "max-response-bytes",
          "max-superseded-bytes",
          "max-kept-value-bytes",
          "max-scanned-keys",
          "max-expired-keys",
          "max-stored-result-bytes",
          "leases",
          "max-operations",
          "max-visited-keys");

  /** The sections that write tens of megabytes or more. */
  private static final Set<String> LARGE = Set.of("max-superseded-bytes", "max-kept-value-bytes");

  static List<Arguments> allSections() throws IOException {
    return sections(section -> true);
  }

  static List<Arguments> smallSections() throws IOException {
    return sections(section -> !LARGE.contains(section));
  }

  static List<Arguments> largeSections() throws IOException {
    return sections(LARGE::contains);
  }

  private static List<Arguments> sections(Predicate<String> filter) throws IOException {
    List<Arguments> sections = new ArrayList<>();
    for (FeatureLevel level : BUILD.levels()) {
      ApplyCorpus.sections(level).stream()
          .filter(filter)
          .forEach(section -> sections.add(Arguments.of(level.number(), section)));
    }
    return sections;
  }

  @ParameterizedTest(name = "level {0}, {1}")
  @MethodSource("allSections")
  @Tag("large")
  void entriesHaveTheRecordedOutcomes(int level, String section) throws IOException {
    ApplyCorpus.replay(BUILD.find(level).orElseThrow(), section, BUILD, false);
  }

  @ParameterizedTest(name = "level {0}, {1}")
  @MethodSource("smallSections")
  void aNewerBuildWithARestartHasTheSameOutcomes(int level, String section) throws IOException {
    ApplyCorpus.replay(BUILD.find(level).orElseThrow(), section, TestLevel.addTo(BUILD), true);
  }

  @ParameterizedTest(name = "level {0}, {1}")
  @MethodSource("largeSections")
  @Tag("long")
  void aNewerBuildWithARestartHasTheSameOutcomesForLargeValues(int level, String section)
      throws IOException {
    aNewerBuildWithARestartHasTheSameOutcomes(level, section);
  }

  @Test
  void everyLevelHasACorpusWithItsKindsAndLimits() throws IOException {
    for (FeatureLevel level : BUILD.levels()) {
      Path header = ApplyCorpus.directory(level).resolve(ApplyCorpus.HEADER);
      assertTrue(Files.exists(header), header + " is missing; run ApplyCorpusGenerator");
      List<String> recorded = Files.readAllLines(header);
      List<String> actual = ApplyCorpus.header(level, ApplyCorpus.sections(level)).lines().toList();
      // A limit that a later level adds has no line in the older headers.
      assertEquals(
          recorded, actual.stream().filter(recorded::contains).toList(), ApplyCorpus.CHANGED);
    }
  }

  @Test
  void everyKindThatTheCodecKnowsBelongsToALevel() {
    Set<Integer> known = new TreeSet<>();
    InternalRaftRequest.getDescriptor()
        .getOneofs()
        .get(0)
        .getFields()
        .forEach(field -> known.add(field.getNumber()));
    Set<Integer> inLevels = new TreeSet<>();
    BUILD.levels().forEach(level -> inLevels.addAll(ApplyCorpus.kindCodes(level)));
    assertEquals(inLevels, known, ApplyCorpus.CHANGED);
  }

  @Test
  void everyKindIsBothAcceptedAndRejectedInTheCorpus() throws IOException {
    for (FeatureLevel level : BUILD.levels()) {
      // A successful raise leaves the level, so it belongs to the corpus of the next.
      Set<Integer> accepted = new TreeSet<>(Set.of(RAISE_KIND));
      Set<Integer> rejected = new TreeSet<>();
      for (String section : ApplyCorpus.sections(level)) {
        for (ApplyCorpus.Block block : ApplyCorpus.read(level, section)) {
          List<String> outcomes =
              block.outcome().stream().filter(line -> line.matches("(ok|rejected) .*")).toList();
          List<Command> commands =
              outcomes.isEmpty() ? List.of() : EntryCodec.decode(block.bytes()).commands();
          for (int i = 0; i < outcomes.size(); i++) {
            Set<Integer> kinds = outcomes.get(i).startsWith("ok ") ? accepted : rejected;
            kinds.add(commands.get(i).toMessage().getKindCase().getNumber());
          }
        }
      }
      assertEquals(ApplyCorpus.kindCodes(level), accepted);
      assertEquals(ApplyCorpus.kindCodes(level), rejected);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"max-scanned-keys", "max-stored-result-bytes", "leases"})
  @Tag("large")
  void aLimitThatIsOffByOneFailsTheReplay(String section) {
    assertDetectsOffByOne(section);
  }

  @Test
  @Tag("long")
  void everyLimitThatIsOffByOneFailsTheReplay() {
    LIMIT_SECTIONS.forEach(ApplyCorpusTest::assertDetectsOffByOne);
  }

  private static void assertDetectsOffByOne(String section) {
    FeatureLevel level = BUILD.max();
    ApplyLimits limits = level.limits();
    for (int delta : List.of(-1, 1)) {
      int[] deltas = new int[LIMIT_SECTIONS.size()];
      deltas[LIMIT_SECTIONS.indexOf(section)] = delta;
      ApplyLimits changed =
          new ApplyLimits(
              limits.maxResponseBytes() + deltas[0],
              limits.maxSupersededBytes() + deltas[1],
              limits.maxKeptValueBytes() + deltas[2],
              limits.maxScannedKeys() + deltas[3],
              limits.maxExpiredKeys() + deltas[4],
              limits.maxStoredResultBytes() + deltas[5],
              limits.maxLeaseTtlSeconds() + deltas[6],
              limits.maxOperations() + deltas[7],
              limits.maxVisitedKeys() + deltas[8]);
      List<FeatureLevel> levels = new ArrayList<>(BUILD.levels());
      levels.set(
          levels.size() - 1,
          new FeatureLevel(level.number(), level.release(), level.commandKinds(), changed));
      AssertionError failure =
          assertThrows(
              AssertionError.class,
              () -> ApplyCorpus.replay(level, section, new SupportedLevels(levels), false),
              changed.toString());
      assertTrue(
          String.valueOf(failure.getMessage()).startsWith(ApplyCorpus.CHANGED), failure::toString);
    }
  }
}
