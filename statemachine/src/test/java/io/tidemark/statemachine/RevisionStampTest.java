package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.stamp.LogDigest;
import io.tidemark.statemachine.stamp.RevisionSearch;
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
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the time and user of revisions. */
@Tag("slow")
final class RevisionStampTest {
  private static final long MINUTE = 60_000;
  private static final long NOW = 1_000_000 * MINUTE;
  private static final Command PUT = Command.put(TestRequests.put("k", "v"));
  private static final Command NO_CHANGE = Command.deleteRange(TestRequests.delete("absent"));

  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private static Command as(String user, Command command) {
    return command.withUser(new AuthInfo(user, 1));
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
    return read(view ->
        Optional.ofNullable(StampTable.find(view, revision))
            .map(RevisionStamp::timeMillis)
            .orElse(0L));
  }

  /** Returns the revision at each time, or 0 if it is unknown. */
  private List<Long> revisionsAt(long... times) {
    return LongStream.of(times).mapToObj(time -> search(time, NOW).revision()).toList();
  }

  private RevisionSearch.Result search(long time, long now) {
    RevisionSearch search = new RevisionSearch(time, now);
    while (true) {
      try (ReadView view = fixture.store().view()) {
        RevisionSearch.Result result = search.advance(view, 7);
        if (result != null) {
          return result;
        }
      }
    }
  }

  /** Returns the revision, or the candidates in the error message. */
  private List<Long> candidates(long time, long now) {
    RevisionSearch.Result result = search(time, now);
    String message = result.ambiguity();
    return message == null
        ? List.of(result.revision())
        : Pattern.compile("revision (\\d+)|compacted")
            .matcher(message)
            .results()
            .map(m -> m.group(1) == null ? 0 : Long.parseLong(m.group(1)))
            .toList();
  }

  /** The times of the revisions from 2 on, in seconds after the wanted time. It is now 100. */
  @ParameterizedTest
  @CsvSource({
    "behind for a while, -10 10 -4 -1 1 6 24, 2 5",
    "ahead for a while, -30 10 12 -15 -1 1, 2 6",
    "stepped back, -2 -1 1 30 -30 -1 1, 3 7",
    "stepped back and then idle, -1 1 1800 -1800, 2 5",
    "stepped back after an idle day, -86400 50 -1 1, 2 4",
    "different clocks, -1 -6 1 -4 3 -2 5 1, 3 5 7",
    "many candidates, 2 -2 2 -2 2 -2 2 -2 2 -2 2 -2 2 -2 2 -2 2 -2, 1 3 5 7 9 11 13 19",
    "small skew, -1 -2 1 -1 2 0 3, 3",
    "went back at other times, -20 -40 -1 1 40 20, 4",
    "briefly far behind, -10 10 -9000 -8999 15, 2",
    "briefly far ahead, -20 3000 3001 -15 10, 5",
    "still far behind, -10 10 -9000, 2"
  })
  void aTimeIsAmbiguousIfTheClocksPassedItTwice(String name, String seconds, String expected) {
    for (String second : seconds.split(" ", -1)) {
      fixture.applyAt(NOW + 1000 * Long.parseLong(second), PUT);
    }
    assertEquals(
        Stream.of(expected.split(" ", -1)).map(Long::valueOf).toList(),
        candidates(NOW, NOW + 100_000),
        name);
  }

  @Test
  void searchScansInStepsAndOnlyUpToTheLastStepBack() {
    for (int i = 0; i < 130; i++) {
      fixture.applyAt((i < 30 ? i + 20 : i) * MINUTE, PUT);
    }
    RevisionSearch whole = new RevisionSearch(120 * MINUTE, NOW);
    RevisionSearch overtaken = new RevisionSearch(35 * MINUTE, NOW);
    try (ReadView view = fixture.store().view()) {
      for (int step = 0; step < 3; step++) {
        assertNull(whole.advance(view, 10));
      }
      assertEquals(new RevisionSearch.Result(122, null), whole.advance(view, 10));
      assertNull(overtaken.advance(view, 20));
    }
    fixture.compact(33);
    try (ReadView view = fixture.store().view()) {
      assertEquals(new RevisionSearch.Result(37, null), overtaken.advance(view, 10));
    }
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
  void aClockThatWasWrongNeverSelectsAnotherRevision(int from, long offsetSeconds) {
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
        // Nothing tells how long the last revision before a step back was current.
        if (isWrong.test(second) || (offsetSeconds < 0 && second == from - 1)) {
          continue;
        }
        long expected = second < compacted ? 0 : second + 2;
        List<Long> found = candidates(start + 1000L * second, start + 100_000);
        // A small jump is no outlier, and neither is one with no time before it.
        boolean isJumpedOver =
            offsetSeconds > 0
                ? from < second && second < from + 9 + offsetSeconds
                : from + offsetSeconds <= second && second < from;
        boolean isAmbiguous =
            isJumpedOver
                && compacted <= from
                && (Math.abs(offsetSeconds) <= 60 || (from == 0 && offsetSeconds == 3600));
        String message = "second " + second + ", compacted " + compacted + ": " + found;
        assertEquals(isAmbiguous ? 2 : 1, found.size(), message);
        assertTrue(found.contains(expected), message);
      }
    }
  }

  @Test
  void checksumCoversEveryEntryWithCommandsAndSurvivesARestart() {
    assertEquals(0, read(LogDigest::load).checksum());
    fixture.applyAt(0, PUT);
    long expected = read(LogDigest::load).checksum();
    assertNotEquals(0, expected);
    ByteString entry = EntryCodec.encode(new BatchId(9, 1, 1), 10, List.of(PUT.encode()));
    // The second entry is a duplicate.
    for (long index : new long[] {100, 101}) {
      new EntryApplier(fixture.store(), new InitialCluster(1, List.of()), new AuthStore())
          .apply(1, index, entry);
      expected += LogDigest.checksumOf(index, entry);
      assertEquals(new LogDigest(expected, 10, 100, 3), read(LogDigest::load));
    }
    assertEquals(3, fixture.store().revision());
    assertNotEquals(LogDigest.checksumOf(100, entry), LogDigest.checksumOf(101, entry));
  }

  @Test
  void applyUpToStopsWithinAnEntry() {
    Command grant =
        Command.of(
            m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build()));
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
