package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.statemachine.ApplyCorpus.Block;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Records one section of an {@link ApplyCorpus}. Each entry states the results that it is meant to
 * have, so that an entry cannot silently miss the case that it was written for.
 */
final class ApplyCorpusSection {
  static final String OK = "ok";
  static final String NO_RESULTS = "no results";
  static final String MALFORMED = "malformed";

  private static final long START_MILLIS = 1_767_225_600_000L;

  private final StateMachineFixture fixture;
  private final List<Block> blocks = new ArrayList<>();

  private ApplyCorpusSection(StateMachineFixture fixture) {
    this.fixture = fixture;
  }

  /** Returns the text of a section that runs {@code scenario} at the highest implemented level. */
  static String record(Consumer<ApplyCorpusSection> scenario) {
    try (StateMachineFixture fixture = new StateMachineFixture()) {
      ApplyCorpusSection section = new ApplyCorpusSection(fixture);
      for (FeatureLevel level : SupportedLevels.IMPLEMENTED.levels()) {
        if (level.number() > 1) {
          section.accept(
              "raise the level",
              Command.of(m ->
                  m.setRaiseFeatureLevel(
                      RaiseFeatureLevelRequest.newBuilder()
                          .setLevel(level.number())
                          .setRelease(level.release()))));
        }
      }
      scenario.accept(section);
      section.blocks.add(new Block("the store", List.of(), ApplyCorpus.state(fixture.store())));
      return section.blocks.stream().map(Block::format).collect(Collectors.joining("\n"));
    }
  }

  FeatureLevel level() {
    return fixture.stateMachine().clusterVersion().level();
  }

  ApplyLimits limits() {
    return level().limits();
  }

  long grantIndex(long lease) {
    return Objects.requireNonNull(fixture.stateMachine().leases().find(lease)).grantIndex();
  }

  Command count() {
    return QuotaCommands.count(fixture.store());
  }

  long authRevision() {
    return fixture.authStore().state().revision();
  }

  /** Adds an entry whose commands all succeed. */
  void accept(String comment, Command... commands) {
    entry(comment, Collections.nCopies(commands.length, OK), commands);
  }

  /** Adds an entry whose commands are all rejected. */
  void reject(String comment, EtcdError error, Command... commands) {
    entry(comment, Collections.nCopies(commands.length, error), commands);
  }

  /**
   * Adds an entry with a new batch ID.
   *
   * @param expected for each result, an {@link EtcdError} or one of the constants of this class
   */
  void entry(String comment, List<?> expected, Command... commands) {
    entry(comment, new BatchId(1, 1, blocks.size()), expected, commands);
  }

  void entry(String comment, BatchId id, List<?> expected, Command... commands) {
    List<ByteString> encoded = Arrays.stream(commands).map(Command::encode).toList();
    ByteString entry = EntryCodec.encode(id, START_MILLIS + blocks.size(), encoded);
    List<String> hex = ApplyCorpus.toHex(entry.substring(0, EntryCodec.overheadBytes()));
    encoded.forEach(command -> hex.addAll(ApplyCorpus.toHex(command)));
    List<String> outcome = ApplyCorpus.apply(fixture, blocks.size(), entry);
    assertEquals(
        expected.stream()
            .map(result -> result instanceof EtcdError error ? "rejected " + error.name() : result)
            .toList(),
        outcome.stream()
            .limit(expected.size())
            .map(line -> line.startsWith(OK) ? OK : line)
            .toList(),
        comment);
    blocks.add(new Block(comment, hex, outcome));
  }
}
