package io.tidemark.mvcc;

import io.tidemark.mvcc.read.SharedSnapshot;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Counts the compacted rows that pinned snapshots keep on disk. A RocksDB snapshot keeps a row that
 * was written before it was taken, and removed afterwards.
 *
 * <p>As in the deadlists of ZFS, a row is listed with the newest snapshot that keeps it. When that
 * is released, the preceding one inherits the rows that are old enough. Not thread-safe.
 */
final class PinnedBytes {
  private static final class Entry {
    final long number;
    final long revision;

    /** The bytes listed here, by the revision of the oldest snapshot that kept them. */
    final NavigableMap<Long, Long> listed = new TreeMap<>();

    /** Includes the bytes that are listed with newer snapshots. */
    long keptBytes;

    int pins;

    Entry(long number, long revision) {
      this.number = number;
      this.revision = revision;
    }
  }

  private final NavigableMap<Long, Entry> bySequence = new TreeMap<>();
  private long total;
  private long added;

  void add(SharedSnapshot snapshot) {
    long revision = snapshot.reader().state().revision();
    bySequence.computeIfAbsent(snapshot.sequence(), first -> new Entry(++added, revision)).pins++;
  }

  void remove(SharedSnapshot snapshot) {
    Entry entry = entryOf(snapshot);
    if (--entry.pins > 0) {
      return;
    }
    bySequence.remove(snapshot.sequence());
    Map.Entry<Long, Entry> older = bySequence.lowerEntry(snapshot.sequence());
    entry.listed.forEach((revision, bytes) -> {
      if (older != null && revision <= older.getValue().revision) {
        older.getValue().listed.merge(revision, bytes, Long::sum);
      } else {
        total -= bytes;
      }
    });
  }

  /**
   * Records the size of the rows just removed, by the revision at which they were written, for the
   * snapshots that were added after the first {@code recordedUpTo}. A row that is recorded twice
   * counts twice.
   *
   * @return how many snapshots have been added so far
   */
  long onRemoved(NavigableMap<Long, Long> removed, long recordedUpTo) {
    long kept = 0;
    long previous = 0;
    for (Entry entry : bySequence.values()) {
      if (entry.number <= recordedUpTo) {
        continue;
      }
      for (long bytes : removed.subMap(previous, false, entry.revision, true).values()) {
        bySequence.lastEntry().getValue().listed.merge(entry.revision, bytes, Long::sum);
        kept += bytes;
      }
      entry.keptBytes += kept;
      previous = entry.revision;
    }
    total += kept;
    return added;
  }

  /** Returns what all snapshots keep together. A row that several keep counts once. */
  long total() {
    return total;
  }

  /**
   * Returns whether a snapshot keeps less than half of an even share. However many of those there
   * are, they keep less than half of the total.
   */
  boolean keepsLittle(SharedSnapshot snapshot) {
    return entryOf(snapshot).keptBytes < total / (2L * bySequence.size());
  }

  boolean keepsAnything(SharedSnapshot snapshot) {
    return entryOf(snapshot).keptBytes > 0;
  }

  private Entry entryOf(SharedSnapshot snapshot) {
    return Objects.requireNonNull(bySequence.get(snapshot.sequence()));
  }
}
