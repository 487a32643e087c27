package io.tidemark.it.mirror;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The files that a client reconstructs from the events of a prefix watch, across reconnections.
 * Thread-safe.
 */
final class MirroredFiles {
  private final int prefixBytes;

  @GuardedBy("this")
  private final Map<String, ByteString> files = new HashMap<>();

  @GuardedBy("this")
  private final List<Event> events = new ArrayList<>();

  @GuardedBy("this")
  private final List<String> violations = new ArrayList<>();

  @GuardedBy("this")
  private long lastRevision;

  /**
   * Creates an empty mirror.
   *
   * @param prefix the common prefix of all keys, which is stripped to form the file names
   */
  MirroredFiles(String prefix) {
    this.prefixBytes = ByteString.copyFromUtf8(prefix).size();
  }

  /** Returns the file contents, keyed by name. */
  synchronized Map<String, ByteString> files() {
    return Map.copyOf(files);
  }

  /** Returns the events of all streams, in arrival order. */
  synchronized List<Event> events() {
    return List.copyOf(events);
  }

  /** Returns a description of each violation of the watch guarantees. */
  synchronized List<String> violations() {
    return List.copyOf(violations);
  }

  /** Returns the highest revision received. */
  synchronized long lastRevision() {
    return lastRevision;
  }

  void awaitRevision(long revision, Duration timeout) {
    Await.until("an event at revision " + revision, timeout, () -> lastRevision() >= revision);
  }

  synchronized void addViolation(String description) {
    violations.add(description);
  }

  /** Applies the events of one watch response. */
  synchronized void accept(List<Event> batch) {
    if (batch.isEmpty()) {
      return;
    }
    long first = batch.get(0).getKv().getModRevision();
    if (first <= lastRevision) {
      violations.add(
          "watch response starts at revision " + first + " after revision " + lastRevision);
    }
    batch.forEach(this::apply);
  }

  @GuardedBy("this")
  private void apply(Event event) {
    events.add(event);
    lastRevision = Math.max(lastRevision, event.getKv().getModRevision());
    String name = event.getKv().getKey().substring(prefixBytes).toStringUtf8();
    if (event.getType() == Event.EventType.DELETE) {
      if (files.remove(name) == null) {
        violations.add("delete event for an unknown file: " + name);
      }
    } else {
      files.put(name, event.getKv().getValue());
    }
  }
}
