package io.tidemark.checker;

import static io.tidemark.checker.Violation.Kind.REVISION_GAP;
import static io.tidemark.checker.Violation.Kind.WRONG_FIELDS;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The complete event history of a store, as delivered by a watch on all keys from revision 1 with
 * {@code prev_kv} set. The checkers use it as the reference for the store's state at any revision.
 *
 * <p>Immutable.
 */
public final class EventLog {
  private static final long FIRST_WRITE_REVISION = 2;

  private final List<Event> events;
  private final NavigableMap<Long, List<Event>> byRevision = new TreeMap<>();
  private final NavigableMap<ByteString, NavigableMap<Long, Optional<KeyValue>>> versionsByKey =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  private final List<Violation> violations = new ArrayList<>();

  public EventLog(List<Event> events) {
    this.events = List.copyOf(events);
    long last = FIRST_WRITE_REVISION - 1;
    for (Event event : events) {
      long revision = event.getKv().getModRevision();
      if (revision != last && revision != last + 1) {
        addViolation(REVISION_GAP, "revision " + revision + " follows " + last);
      }
      last = Math.max(last, revision);
      byRevision.computeIfAbsent(revision, r -> new ArrayList<>()).add(event);
      replay(event);
    }
  }

  private void replay(Event event) {
    KeyValue kv = event.getKv();
    Optional<KeyValue> before = latest(kv.getKey());
    NavigableMap<Long, Optional<KeyValue>> history =
        versionsByKey.computeIfAbsent(kv.getKey(), key -> new TreeMap<>());
    if (event.getType() == Event.EventType.DELETE) {
      KeyValue tombstone =
          KeyValue.newBuilder().setKey(kv.getKey()).setModRevision(kv.getModRevision()).build();
      if (before.isEmpty() || !kv.equals(tombstone)) {
        addViolation(WRONG_FIELDS, "delete after " + before + ": " + event);
      }
      history.put(kv.getModRevision(), Optional.empty());
    } else {
      long create = before.map(KeyValue::getCreateRevision).orElse(kv.getModRevision());
      long version = before.map(KeyValue::getVersion).orElse(0L) + 1;
      if (kv.getCreateRevision() != create || kv.getVersion() != version) {
        addViolation(WRONG_FIELDS, "put after " + before + ": " + event);
      }
      history.put(kv.getModRevision(), Optional.of(kv));
    }
    if (event.hasPrevKv() && !Optional.of(event.getPrevKv()).equals(before)) {
      addViolation(WRONG_FIELDS, "prev_kv should be " + before + ": " + event);
    }
  }

  private Optional<KeyValue> latest(ByteString key) {
    NavigableMap<Long, Optional<KeyValue>> history = versionsByKey.get(key);
    return history == null ? Optional.empty() : history.lastEntry().getValue();
  }

  private void addViolation(Violation.Kind kind, String detail) {
    violations.add(new Violation(kind, detail));
  }

  /** Returns the inconsistencies within the log itself: revision gaps and wrong event fields. */
  public List<Violation> violations() {
    return List.copyOf(violations);
  }

  /** Returns all events in revision order. */
  public List<Event> events() {
    return events;
  }

  /** Returns the events of one revision in order, or an empty list if the log has none. */
  public List<Event> eventsAt(long revision) {
    return byRevision.getOrDefault(revision, List.of());
  }

  /** Returns the latest revision, or 1 if the log is empty. */
  public long lastRevision() {
    return byRevision.isEmpty() ? FIRST_WRITE_REVISION - 1 : byRevision.lastKey();
  }

  /** Returns the key-value pair of a key at a revision, or empty if the key did not exist. */
  public Optional<KeyValue> stateAt(String key, long revision) {
    NavigableMap<Long, Optional<KeyValue>> history =
        versionsByKey.get(ByteString.copyFromUtf8(key));
    Map.Entry<Long, Optional<KeyValue>> entry =
        history == null ? null : history.floorEntry(revision);
    return entry == null ? Optional.empty() : entry.getValue();
  }

  /**
   * Returns the key-value pairs of a range at a revision, sorted by key.
   *
   * @param end exclusive, and not before {@code key}; empty for {@code key} alone
   */
  public List<KeyValue> rangeAt(String key, String end, long revision) {
    if (end.isEmpty()) {
      return stateAt(key, revision).stream().toList();
    }
    return versionsByKey
        .subMap(ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(end))
        .keySet()
        .stream()
        .flatMap(each -> stateAt(each.toStringUtf8(), revision).stream())
        .toList();
  }

  /** Returns all key-value pairs at the latest revision. */
  public Map<ByteString, KeyValue> finalState() {
    Map<ByteString, KeyValue> all = new HashMap<>();
    versionsByKey.forEach(
        (key, history) -> history.lastEntry().getValue().ifPresent(kv -> all.put(key, kv)));
    return all;
  }
}
