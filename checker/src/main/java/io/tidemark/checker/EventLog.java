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
 * What a store says happened from its first revision on: the events of a watch on everything from
 * revision 1, with previous pairs. Immutable.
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
      addViolation(WRONG_FIELDS, "previous pair should be " + before + ": " + event);
    }
  }

  private Optional<KeyValue> latest(ByteString key) {
    NavigableMap<Long, Optional<KeyValue>> history = versionsByKey.get(key);
    return history == null ? Optional.empty() : history.lastEntry().getValue();
  }

  private void addViolation(Violation.Kind kind, String detail) {
    violations.add(new Violation(kind, detail));
  }

  /** What is wrong with the log by itself. */
  public List<Violation> violations() {
    return List.copyOf(violations);
  }

  /** All events in order. */
  public List<Event> events() {
    return events;
  }

  /** The events of one revision, in order; none when nothing was changed then. */
  public List<Event> eventsAt(long revision) {
    return byRevision.getOrDefault(revision, List.of());
  }

  /** The newest revision; 1 when nothing ever happened. */
  public long lastRevision() {
    return byRevision.isEmpty() ? FIRST_WRITE_REVISION - 1 : byRevision.lastKey();
  }

  /** A key's pair as of a revision. */
  public Optional<KeyValue> stateAt(String key, long revision) {
    NavigableMap<Long, Optional<KeyValue>> history =
        versionsByKey.get(ByteString.copyFromUtf8(key));
    Map.Entry<Long, Optional<KeyValue>> entry =
        history == null ? null : history.floorEntry(revision);
    return entry == null ? Optional.empty() : entry.getValue();
  }

  /**
   * The key-value pairs of a range as of a revision, sorted by key.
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

  /** All pairs as of the newest revision, by key. */
  public Map<ByteString, KeyValue> finalState() {
    Map<ByteString, KeyValue> all = new HashMap<>();
    versionsByKey.forEach(
        (key, history) -> history.lastEntry().getValue().ifPresent(kv -> all.put(key, kv)));
    return all;
  }
}
