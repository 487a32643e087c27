package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.stamp.RevisionStamp;
import io.tidemark.statemachine.stamp.StampTable;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the time and user of revisions. */
final class RevisionStampTest {
  private static final long MINUTE = 60_000;
  private static final long NOW = 1_000_000 * MINUTE;
  private static final Command PUT = new Command.Put(TestRequests.put("k", "v"));
  private static final Command NO_CHANGE = new Command.DeleteRange(TestRequests.delete("absent"));

  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private static Command as(String user, Command command) {
    return new Command.Authenticated(new AuthInfo(user, 1), command);
  }

  private <T> T read(Function<ReadView, T> reader) {
    try (ReadView view = fixture.store().view()) {
      return reader.apply(view);
    }
  }

  private List<String> rows() {
    List<String> rows = new ArrayList<>();
    try (ReadView view = fixture.store().view()) {
      view.tableScan(
          SystemTable.REVISION,
          (key, value) -> rows.add(HexFormat.of().formatHex(key.concat(value).toByteArray())));
    }
    return rows;
  }

  private long timeOf(long revision) {
    return read(
        view ->
            Optional.ofNullable(StampTable.find(view, revision))
                .map(RevisionStamp::timeMillis)
                .orElse(0L));
  }

  /** Returns the revision at each time, or 0 if it is unknown. */
  private List<Long> revisionsAt(long... times) {
    return read(
        view ->
            LongStream.of(times)
                .mapToObj(time -> StampTable.revisionAt(view, time, NOW).orElse(0))
                .toList());
  }

  @Test
  void writesOneRowForEachRunOfOneUser() {
    fixture.applyAt(0x10, PUT, as("a", PUT), as("b", NO_CHANGE), as("a", PUT), as("b", PUT));
    fixture.applyAt(0x11, NO_CHANGE);
    fixture.applyAt(0, PUT);
    assertEquals(
        List.of(
            "0000000000000002" + "00000001" + "0000000000000010" + "00",
            "0000000000000004" + "00000002" + "0000000000000010" + "00" + "61",
            "0000000000000005" + "00000001" + "0000000000000010" + "00" + "62"),
        rows());
    assertEquals(
        new RevisionStamp(3, 4, 0x10, "a", false),
        read(view -> Objects.requireNonNull(StampTable.find(view, 3))));
    assertEquals(List.of(0L, 0x10L, 0L, 0L), Stream.of(1, 5, 6, 7).map(this::timeOf).toList());
  }

  @Test
  void timesChangeNeitherTheHashNorTheSize() {
    try (StateMachineFixture plain = new StateMachineFixture()) {
      plain.applyAt(0, PUT, PUT);
      fixture.applyAt(5, PUT, PUT);
      try (ReadView view = plain.store().view()) {
        assertEquals(view.hash(0), read(stamped -> stamped.hash(0)));
      }
      assertEquals(plain.store().logicalBytes(), fixture.store().logicalBytes());
    }
  }

  @Test
  void compactionKeepsTheTimeOfTheCompactRevision() {
    fixture.applyAt(10, PUT);
    fixture.applyAt(20, PUT, PUT, PUT);
    fixture.applyAt(30, PUT);
    List<String> before = rows();
    assertEquals(List.of(1L, 2L, 2L, 5L, 6L, 6L), revisionsAt(9, 10, 19, 20, 30, NOW));
    for (long revision : List.of(4L, 5L, 6L)) {
      fixture.compact(revision);
      fixture.store().physicalCompaction(revision).join();
      assertEquals(before.subList(revision < 6 ? 1 : 2, 3), rows());
      assertEquals(0, timeOf(revision - 1));
      assertEquals(revision < 6 ? 20 : 30, timeOf(revision));
      assertEquals(List.of(0L, revision < 6 ? 5L : 0L, 6L), revisionsAt(19, 20, 30));
    }
  }

  @Test
  void revisionsWithoutATimeAreNeverGuessed() {
    assertEquals(List.of(1L), revisionsAt(5));
    fixture.applyAt(0, PUT);
    assertEquals(List.of(0L), revisionsAt(5));
    fixture.applyAt(10, PUT);
    fixture.applyAt(0, PUT);
    assertEquals(List.of(0L, 0L), revisionsAt(9, 10));
    fixture.applyAt(20, PUT);
    assertEquals(List.of(0L, 5L), revisionsAt(19, 20));
  }

  @Test
  void aClockThatIsFarAheadAffectsOnlyItsOwnRevisions() {
    for (int revision = 2; revision <= 100; revision++) {
      fixture.applyAt(revision % 3 == 0 ? 2 * NOW : revision * MINUTE, PUT);
    }
    for (long revision = 2; revision <= 100; revision++) {
      assertEquals(
          List.of(revision % 3 == 0 ? revision - 1 : revision), revisionsAt(revision * MINUTE));
    }
  }

  @Test
  void aTimeExcludesEveryRevisionWithALaterStamp() {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    List<Long> times = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      times.add(MINUTE + i * 10_000L + random.nextLong(5 * MINUTE));
      fixture.applyAt(times.get(i), PUT);
    }
    for (long time : times) {
      long expected = 1 + times.stream().takeWhile(stamp -> stamp <= time).count();
      assertEquals(List.of(expected), revisionsAt(time), "seed " + seed);
    }
  }

  @Test
  void applyUpToStopsWithinAnEntry() {
    List<ByteString> commands =
        Stream.of(PUT, NO_CHANGE, PUT, NO_CHANGE, PUT).map(Command::encode).toList();
    AppliedEntry applied =
        fixture
            .stateMachine()
            .applyUpTo(1, 0, EntryCodec.encode(new BatchId(1, 1, 1), 10, commands), 3);
    assertEquals(3, applied.results().size());
    assertEquals(3, fixture.store().revision());
    assertEquals(List.of(10L, 0L), List.of(timeOf(3), timeOf(4)));
  }
}
