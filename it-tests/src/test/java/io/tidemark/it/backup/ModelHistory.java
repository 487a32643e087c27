package io.tidemark.it.backup;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * One branch of a cluster's history: the requests of a single client, from the empty store on. A
 * rollback continues a {@link #copy}. Not thread-safe.
 */
final class ModelHistory {
  /**
   * A request, which took effect between two times of the test's clock.
   *
   * @param revision the revision after it
   * @param clocksCorrect whether all members had the test's time
   */
  record Change(
      Consumer<ModelState> effect,
      long revision,
      long sentMillis,
      long acknowledgedMillis,
      boolean clocksCorrect) {}

  private final List<Change> changes = new ArrayList<>();
  private final ModelState newest = new ModelState();

  /** Adds a request that has just been acknowledged. */
  void add(Consumer<ModelState> effect, long sentMillis, boolean clocksCorrect) {
    long now = System.currentTimeMillis();
    effect.accept(newest);
    changes.add(new Change(effect, newest.revision, sentMillis, now, clocksCorrect));
  }

  ModelHistory copy() {
    ModelHistory copy = new ModelHistory();
    copy.changes.addAll(changes);
    changes.forEach(change -> change.effect().accept(copy.newest));
    return copy;
  }

  List<Change> changes() {
    return changes;
  }

  Change lastChange() {
    return changes.get(changes.size() - 1);
  }

  ModelState newest() {
    return newest;
  }

  ModelState stateAfter(Change change) {
    ModelState state = new ModelState();
    changes.subList(0, changes.indexOf(change) + 1).forEach(c -> c.effect().accept(state));
    return state;
  }

  /** Returns the change that created a revision, and those that followed before the next one. */
  List<Change> atRevision(long revision) {
    return changes.stream().filter(change -> change.revision() == revision).toList();
  }

  /** Returns the last change at a time, and also the next one if that was in flight. */
  List<Change> atTime(long millis) {
    return IntStream.range(0, changes.size())
        .filter(i -> changes.get(i).sentMillis() <= millis)
        .filter(i -> i == changes.size() - 1 || millis <= changes.get(i + 1).acknowledgedMillis())
        .mapToObj(changes::get)
        .toList();
  }

  /** Returns whether all clocks were correct from the revision of a change to the next one. */
  boolean clocksCorrectAround(Change change) {
    return changes.stream()
        .filter(c -> c.revision() == change.revision() || c.revision() == change.revision() + 1)
        .allMatch(Change::clocksCorrect);
  }
}
