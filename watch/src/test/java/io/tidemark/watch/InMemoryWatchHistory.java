package io.tidemark.watch;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.checker.EventLog;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.watch.history.WatchHistory;
import io.tidemark.watch.model.WatchOptions;
import io.tidemark.watch.model.WatchSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A simple in-memory {@link WatchHistory} that fails on any call that the interface forbids. It
 * also computes the events that each watcher must receive.
 */
final class InMemoryWatchHistory implements WatchHistory {
  /** One operation of a command: a put, or a deletion when the value is null. */
  record Op(String key, @Nullable String value) {}

  private static final WatchSpec EVERYTHING =
      new WatchSpec(
          KeyRange.from(ByteString.copyFromUtf8("\0")),
          1,
          0,
          false,
          false,
          false,
          true,
          false,
          WatchOptions.DEFAULT);

  /** Every n-th revision is returned even if it changed nothing in the filter's span. */
  private static final int EMPTY_BATCH_INTERVAL = 5;

  private final List<RevisionBatch> batches = Collections.synchronizedList(new ArrayList<>());
  private final Map<ByteString, KeyValue> current = new TreeMap<>(KeyComparator::compare);
  private volatile long revision = 1;
  private volatile long compactRevision = -1;
  private int openSnapshots;
  int chunkReads;

  /**
   * The limit on the matching value bytes of one revision; a larger revision is returned as not
   * loaded.
   */
  long maxValueBytes = Long.MAX_VALUE;

  @Override
  public long revision() {
    return revision;
  }

  @Override
  public long compactRevision() {
    return compactRevision;
  }

  int openSnapshots() {
    return openSnapshots;
  }

  void compact(long at) {
    compactRevision = at;
  }

  /** Applies one command and returns its batch, or null if it changed nothing. */
  @Nullable RevisionBatch write(List<Op> ops) {
    long next = revision + 1;
    List<Change> changes = new ArrayList<>();
    long bytes = 64;
    for (Op op : ops) {
      ByteString key = ByteString.copyFromUtf8(op.key());
      KeyValue previous = current.get(key);
      if (op.value() == null) {
        if (previous == null) {
          continue;
        }
        current.remove(key);
        KeyValue tombstone = KeyValue.newBuilder().setKey(key).setModRevision(next).build();
        changes.add(new Change(true, tombstone, previous));
      } else {
        KeyValue put =
            KeyValue.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8(op.value()))
                .setModRevision(next)
                .setCreateRevision(previous == null ? next : previous.getCreateRevision())
                .setVersion(previous == null ? 1 : previous.getVersion() + 1)
                .build();
        current.put(key, put);
        changes.add(new Change(false, put, previous));
      }
      bytes += 64 + op.key().length() + (op.value() == null ? 0 : op.value().length());
    }
    if (changes.isEmpty()) {
      return null;
    }
    RevisionBatch batch = new RevisionBatch(next, changes, bytes);
    batches.add(batch);
    revision = next;
    return batch;
  }

  /** Returns the events that a watcher must receive for the revisions in {@code [from, to]}. */
  List<Event> events(WatchSpec spec, long from, long to) {
    List<Event> events = new ArrayList<>();
    for (long r = Math.max(2, from); r <= Math.min(to, revision); r++) {
      for (Change change : batches.get((int) r - 2).changes()) {
        boolean filtered = change.deletion() ? spec.noDelete() : spec.noPut();
        if (filtered || !spec.range().contains(change.current().getKey())) {
          continue;
        }
        Event.Builder event =
            Event.newBuilder()
                .setType(change.deletion() ? Event.EventType.DELETE : Event.EventType.PUT)
                .setKv(change.current());
        if (spec.prevKv() && change.previous() != null) {
          event.setPrevKv(change.previous());
        }
        events.add(event.build());
      }
    }
    return events;
  }

  /** Returns the complete event log, for the checker. */
  EventLog eventLog() {
    return new EventLog(events(EVERYTHING, 1, revision));
  }

  @Override
  public Snapshot openSnapshot() {
    return openSnapshot(revision, compactRevision);
  }

  @Override
  public Pin pin(ReadView view) {
    throw new UnsupportedOperationException();
  }

  /** Pins the current revision with an earlier compact revision. A pin counts as a snapshot. */
  Pin pin(long compactedAt, BooleanSupplier expired) {
    long at = revision;
    openSnapshots++;
    return new Pin() {
      @Override
      public long compactRevision() {
        return compactedAt;
      }

      @Override
      public boolean isExpired() {
        return expired.getAsBoolean();
      }

      @Override
      public @Nullable Snapshot open() {
        return isExpired() ? null : openSnapshot(at, compactedAt);
      }

      @Override
      public void close() {
        openSnapshots--;
      }
    };
  }

  private Snapshot openSnapshot(long at, long compactedAt) {
    openSnapshots++;
    return new Snapshot() {
      @Override
      public long revision() {
        return at;
      }

      @Override
      public long compactRevision() {
        return compactedAt;
      }

      @Override
      public BatchIterator readFrom(long first, EventFilter filter, long maxRevisionBytes) {
        if (first < compactedAt || first > at) {
          throw new IllegalStateException(
              "history from " + first + " of " + compactedAt + ".." + at);
        }
        return read(first, at, compactedAt, filter);
      }

      /** Returns at most two changes, so that even small revisions have many fragments. */
      @Override
      public RevisionFragment readFragment(
          long main, int fromSub, EventFilter filter, long maxBytes) {
        if (main < compactedAt || main > at) {
          throw new IllegalStateException("fragment of " + main + " of " + compactedAt + ".." + at);
        }
        chunkReads++;
        List<Change> all = batches.get((int) main - 2).changes();
        List<Change> changes = new ArrayList<>();
        int sub = fromSub;
        for (; sub < all.size(); sub++) {
          List<Change> matched =
              filterChanges(main > compactedAt, all.subList(sub, sub + 1), filter);
          if (changes.size() + matched.size() > 2) {
            break;
          }
          changes.addAll(matched);
        }
        return new RevisionFragment(new RevisionBatch(main, changes, 64), sub % all.size());
      }

      @Override
      public void close() {
        openSnapshots--;
      }
    };
  }

  private RevisionBatch applyFilter(RevisionBatch batch, long compactedAt, EventFilter filter) {
    List<Change> changes = filterChanges(batch.revision() > compactedAt, batch.changes(), filter);
    long valueBytes = 0;
    for (Change change : changes) {
      valueBytes += change.current().getValue().size();
      valueBytes += change.previous() == null ? 0 : change.previous().getValue().size();
    }
    return valueBytes > maxValueBytes
        ? RevisionBatch.notLoaded(batch.revision(), KeyRange.ALL)
        : new RevisionBatch(batch.revision(), changes, batch.bytes());
  }

  private List<Change> filterChanges(boolean hasPrevKv, List<Change> all, EventFilter filter) {
    List<Change> changes = new ArrayList<>();
    for (Change change : all) {
      ByteString key = change.current().getKey();
      boolean deletion = change.deletion();
      if (filter.matches(key, deletion)) {
        boolean withPrevKv = hasPrevKv && filter.needsPrevKv(key, deletion);
        changes.add(new Change(deletion, change.current(), withPrevKv ? change.previous() : null));
      }
    }
    return changes;
  }

  private static boolean touches(RevisionBatch batch, KeyRange span) {
    return batch.changes().stream().anyMatch(change -> span.contains(change.current().getKey()));
  }

  private BatchIterator read(long first, long last, long compactedAt, EventFilter filter) {
    int from = (int) Math.max(0, first - 2);
    List<RevisionBatch> slice;
    // Hold the list's lock, because a concurrent append would make the copy fail.
    synchronized (batches) {
      slice = List.copyOf(batches.subList(from, Math.max(from, (int) last - 1)));
    }
    KeyRange span = filter.ranges().stream().reduce(KeyRange::span).orElseThrow();
    Iterator<RevisionBatch> remaining =
        slice.stream()
            .filter(batch -> batch.revision() % EMPTY_BATCH_INTERVAL == 0 || touches(batch, span))
            .iterator();
    return new BatchIterator() {
      @Override
      public @Nullable RevisionBatch next() {
        return remaining.hasNext() ? applyFilter(remaining.next(), compactedAt, filter) : null;
      }

      @Override
      public void close() {}
    };
  }
}
