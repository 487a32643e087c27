package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.member.InitialCluster;
import io.tidemark.statemachine.stamp.LogDigest;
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
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aTimeExcludesEveryRevisionWithALaterStamp(int level) {
    raiseLevel(level);
    long seed = System.nanoTime();
    Random random = new Random(seed);
    List<Long> times = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      times.add(MINUTE + i * 100L + random.nextLong(1000));
      fixture.applyAt(times.get(i), PUT);
    }
    for (long time : times) {
      long expected = 1 + times.stream().takeWhile(stamp -> stamp <= time).count();
      assertEquals(List.of(expected), revisionsAt(time), "seed " + seed);
    }
  }

  @Test
  void theTimeOfARevisionSelectsItAlthoughTheClocksDifferSlightly() {
    raiseLevel(2);
    fixture.applyAt(MINUTE, PUT);
    fixture.applyAt(MINUTE + 2000, NO_CHANGE);
    fixture.applyAt(MINUTE + 1, PUT);
    assertEquals(MINUTE + 2000, timeOf(3));
    assertEquals(List.of(2L, 3L), revisionsAt(timeOf(3) - 1, timeOf(3)));
  }

  /** One put a second. The clock is wrong for ten of them, from the given second on. */
  @ParameterizedTest
  @CsvSource({
    "0, 3600",
    "0, -3600",
    "40, 3600",
    "40, -3600",
    "40, 60",
    "40, 15",
    "40, -45",
    "90, -3600",
    "0, 100000000",
    "40, 100000000",
    "90, 100000000"
  })
  void aClockThatWasWrongAffectsNoOtherTime(int from, long offsetSeconds) {
    raiseLevel(2);
    long start = 1000 * MINUTE;
    IntPredicate isWrong = second -> from <= second && second < from + 10;
    for (int second = 0; second < 100; second++) {
      fixture.applyAt(start + 1000 * (second + (isWrong.test(second) ? offsetSeconds : 0)), PUT);
    }
    for (int compacted : new int[] {0, 20, 60}) {
      if (compacted > 0) {
        fixture.compact(compacted + 2);
      }
      for (int second = 0; second < 100; second++) {
        // A time is ambiguous if a wrong time is about as near to it as any right one that is left,
        // or if the clock went back right after it.
        double toWrongTime = Math.abs(second - offsetSeconds - (from + 4.5)) - 4.5;
        boolean isAmbiguous =
            toWrongTime <= Math.max(0, compacted - second) + 2
                || (offsetSeconds < 0 && second == from - 1);
        if (!isWrong.test(second) && !isAmbiguous) {
          assertEquals(
              List.of(second < compacted ? 0L : second + 2L),
              revisionsAt(start + 1000L * second),
              "second " + second + ", compacted " + compacted);
        }
      }
    }
  }

  @Test
  void checksumCoversEveryEntryWithCommandsAndSurvivesARestart() {
    fixture.applyAt(0, PUT);
    assertEquals(0, read(LogDigest::load).checksum());
    raiseLevel(2);
    long expected = read(LogDigest::load).checksum();
    assertNotEquals(0, expected);
    ByteString entry = EntryCodec.encode(new BatchId(9, 1, 1), 10, List.of(PUT.encode()));
    // The second entry is a duplicate.
    for (long index : new long[] {100, 101}) {
      new KvStateMachine(fixture.store(), new InitialCluster(1, List.of()), new AuthStore())
          .apply(1, index, entry);
      expected += LogDigest.checksumOf(index, entry);
      assertEquals(new LogDigest(expected, 10, 100, 3), read(LogDigest::load));
    }
    assertEquals(3, fixture.store().revision());
    assertNotEquals(LogDigest.checksumOf(100, entry), LogDigest.checksumOf(101, entry));
  }

  private void raiseLevel(int level) {
    fixture.applyAt(0, new Command.RaiseFeatureLevel(level, "0." + level));
  }

  @Test
  void applyUpToStopsWithinAnEntry() {
    Command grant =
        new Command.LeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build());
    List<ByteString> commands =
        Stream.of(PUT, NO_CHANGE, PUT, grant, PUT).map(Command::encode).toList();
    assertFalse(
        fixture
            .stateMachine()
            .applyUpTo(1, 0, EntryCodec.encode(new BatchId(1, 1, 1), 10, commands), 3));
    assertNotNull(fixture.stateMachine().leases().find(7));
    assertEquals(3, fixture.store().revision());
    assertEquals(List.of(10L, 0L), List.of(timeOf(3), timeOf(4)));
  }
}
