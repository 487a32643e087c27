package io.tidemark.it.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.backup.archive.Archive;
import io.tidemark.backup.archive.ArchiveObject;
import io.tidemark.it.backup.ModelHistory.Change;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the restores of one timeline, in an archive that does not change, with the model and
 * with the ranges that {@code backup list} prints.
 */
final class RestoreChecker {
  /** A row of {@code backup list}. */
  record Range(long from, Instant fromTime, long to, Instant toTime) {}

  private final ArchiveFixture archive;
  private final String timeline;
  private final ModelHistory history;
  private final List<Range> ranges = new ArrayList<>();
  private final Result verify;

  /** Lists a timeline, and asserts that {@code backup verify} prints the same ranges. */
  RestoreChecker(ArchiveFixture archive, String timeline, ModelHistory history) {
    this.archive = archive;
    this.timeline = timeline;
    this.history = history;
    Result list = archive.run("list", "--timeline=" + timeline, "-w", "json");
    verify = archive.run("verify", "--timeline=" + timeline, "-w", "json");
    assertEquals(list.out(), verify.out(), verify::describe);
    if (list.exitCode() == 0) {
      for (JsonElement element : JsonParser.parseString(list.out()).getAsJsonArray()) {
        JsonObject row = element.getAsJsonObject();
        ranges.add(
            new Range(
                row.get("from_revision").getAsLong(),
                Instant.parse(row.get("from_time").getAsString()),
                row.get("to_revision").getAsLong(),
                Instant.parse(row.get("to_time").getAsString())));
      }
    }
  }

  List<Range> ranges() {
    return ranges;
  }

  boolean lists(long revision) {
    return anyRange(range -> range.from() <= revision && revision <= range.to());
  }

  /** Returns whether one range has a revision, the one before it and the one after it. */
  boolean hasInside(long revision) {
    return anyRange(range -> range.from() < revision && revision < range.to());
  }

  /** Restores the latest state, and returns it unless that is rightly rejected. */
  @Nullable ModelState checkLatest() throws IOException {
    if (ranges.isEmpty()) {
      return restore("--latest", false);
    }
    Range last = ranges.get(ranges.size() - 1);
    List<ArchiveObject> objects;
    try (Archive opened = Archive.open(archive.url(), archive.keyFile())) {
      objects = opened.catalog(timeline, "--timeline").objects().toList();
    }
    Predicate<ArchiveObject> isListedEnd =
        object -> object.revision() == last.to() && object.time().equals(last.toTime());
    boolean listsNewest =
        isListedEnd.test(
            objects.stream().max(Comparator.comparingLong(ArchiveObject::lastIndex)).orElseThrow());
    // A new leader's first entry has no time, so a range does not show whether it includes it.
    boolean isAmbiguous =
        listsNewest
            && verify.exitCode() != 0
            && objects.stream().filter(isListedEnd).map(ArchiveObject::end).distinct().count() > 1;
    ModelState state = restore("--latest", isAmbiguous ? null : listsNewest);
    assertOneOf(atEnd(last), state, "--latest");
    return state;
  }

  /** Restores the revisions next to each range, one bound of a range, and a random revision. */
  void checkRevisions(Random random) {
    for (Range range : ranges) {
      Stream.of(range.from() - 1, range.to() + 1)
          .filter(revision -> revision > 0 && !lists(revision))
          .forEach(this::checkRevision);
    }
    if (!ranges.isEmpty()) {
      Range range = ranges.get(random.nextInt(ranges.size()));
      checkRevision(random.nextBoolean() ? range.from() : range.to());
      checkRevision(random.nextLong(range.from(), range.to() + 1));
    }
  }

  private void checkRevision(long revision) {
    String point = "--to-revision=" + revision;
    ModelState state = restore(point, lists(revision));
    if (state != null) {
      Range range =
          ranges.stream().filter(r -> r.from() <= revision).reduce((a, b) -> b).orElseThrow();
      List<Change> changes = history.atRevision(revision);
      assertOneOf(
          revision == range.to()
              ? atEnd(range)
              : changes.subList(Math.max(0, changes.size() - 1), changes.size()),
          state,
          point);
    }
  }

  private List<Change> atEnd(Range range) {
    List<Change> atTime = history.atTime(range.toTime().toEpochMilli());
    return history.atRevision(range.to()).stream()
        .filter(change -> isWrong(range.toTime()) || atTime.contains(change))
        .toList();
  }

  /** Restores one printed time, and any time of the history. */
  void checkTimes(Random random) {
    if (!ranges.isEmpty()) {
      Range range = ranges.get(random.nextInt(ranges.size()));
      checkTime(random.nextBoolean() ? range.fromTime() : range.toTime());
    }
    checkTime(timeAfter(history.changes().get(random.nextInt(history.changes().size()))));
  }

  /** Restores a time, and returns the state unless that is rightly rejected. */
  @Nullable ModelState checkTime(Instant time) {
    List<Change> changes = history.atTime(time.toEpochMilli());
    boolean isInside = changes.stream().allMatch(change -> hasInside(change.revision()));
    // A bound with a wrong time does not tell which times lie outside its range.
    boolean isExact =
        !isWrong(time)
            && changes.stream().allMatch(history::clocksCorrectAround)
            && (isInside || !anyRange(r -> isWrong(r.fromTime()) || isWrong(r.toTime())));
    Boolean succeeds = null;
    if (anyRange(r -> r.fromTime().equals(time) || r.toTime().equals(time))) {
      succeeds = true;
    } else if (isExact) {
      succeeds =
          isInside || anyRange(r -> r.fromTime().isBefore(time) && time.isBefore(r.toTime()));
    }
    String point = "--to-time=" + time;
    ModelState state = restore(point, succeeds);
    if (state != null) {
      assertOneOf(isExact ? changes : history.atRevision(state.revision), state, point);
    }
    return state;
  }

  /** Returns a time at which a change was the last one. */
  static Instant timeAfter(Change change) {
    return Instant.ofEpochMilli(change.acknowledgedMillis() + 1);
  }

  /** Returns whether a time is from a clock that has jumped, which it does by hours at least. */
  private static boolean isWrong(Instant time) {
    return Duration.between(time, Instant.now()).abs().toHours() > 0;
  }

  private boolean anyRange(Predicate<Range> filter) {
    return ranges.stream().anyMatch(filter);
  }

  /** Returns null if the restore fails. With a null {@code succeeds}, it may fail or succeed. */
  private @Nullable ModelState restore(String point, @Nullable Boolean succeeds) {
    Path file = archive.scratch().resolve("restored.db");
    Result result =
        archive.run("restore", "--timeline=" + timeline, point, "--output=" + file, "--force");
    // The time of a wrong clock can be ambiguous, even if it is the bound of a range.
    boolean isAmbiguous =
        result.err().contains(" is ambiguous")
            && isWrong(Instant.parse(point.substring(point.indexOf('=') + 1)));
    if (succeeds != null && !isAmbiguous) {
      assertEquals(succeeds ? 0 : 1, result.exitCode(), () -> describe(point) + result.describe());
    }
    try {
      return result.exitCode() == 0 ? ModelState.read(file) : null;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void assertOneOf(List<Change> expected, @Nullable ModelState state, String point) {
    if (state != null) {
      List<List<String>> differences =
          expected.stream().map(change -> history.stateAfter(change).differences(state)).toList();
      assertTrue(differences.contains(List.of()), () -> describe(point) + differences);
    }
  }

  private String describe(String point) {
    return point + " of " + timeline + " with " + ranges + ": ";
  }
}
