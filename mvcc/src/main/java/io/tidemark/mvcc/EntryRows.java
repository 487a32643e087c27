package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/** Turns what an entry did into rows of one write batch, and accounts for their size. */
final class EntryRows {
  /** Rows beyond these wait in native memory. */
  private static final int HEAP_BYTES_MAX = 8 * 1024 * 1024;

  private final Engine engine;
  private final RawBatch batch;
  private final int cur;
  private final int hist;
  private final int rev;
  private final int live;
  private final int settled;
  private final int count;
  private @Nullable LargeWrite large;
  private long addedBytes;
  private boolean turnover;

  /**
   * @param batch emptied, and used until these rows are finished
   */
  EntryRows(Engine engine, RawBatch batch) {
    this.engine = engine;
    this.batch = batch;
    batch.clear();
    this.cur = engine.familyId(Family.CUR);
    this.hist = engine.familyId(Family.HIST);
    this.rev = engine.familyId(Family.REV);
    this.live = engine.familyId(Family.LIVE);
    this.settled = engine.familyId(Family.SETTLED);
    this.count = engine.familyId(Family.COUNT);
  }

  /**
   * Rows added less rows removed so far, in bytes of keys and values. The value of a row of {@code
   * rev} doesn't count: it stands in {@code cur} or {@code hist} too, and a quota is about data.
   */
  long addedBytes() {
    return addedBytes;
  }

  /** Whether a key came to be or ceased to be. */
  boolean hasTurnover() {
    return turnover;
  }

  void events(List<EntryEvent> events) {
    RevisionNets nets =
        new RevisionNets(
            (key, value) -> {
              turnover = true;
              batch.put(count, key, value);
              moveOutIfLarge();
            });
    for (EntryEvent event : events) {
      Version version = event.version();
      nets.change(version.mod(), event.key(), event.before() != null, !version.tombstone());
      Version before = event.before();
      if (before != null && event.supersedes()) {
        superseded(event.key(), before, event.version().mod());
      }
      happened(event);
      moveOutIfLarge();
    }
    nets.finish();
  }

  void newest(Map<ByteString, KeyChain> changed) {
    for (Map.Entry<ByteString, KeyChain> entry : changed.entrySet()) {
      ByteString key = entry.getKey();
      Version base = entry.getValue().base();
      Version newest = entry.getValue().newest();
      if (base != null) {
        addedBytes -= newestBytes(key, base);
      }
      if (newest != null) {
        addedBytes += newestBytes(key, newest);
        present(key, newest);
        if (base == null) {
          batch.beginPut(live, key, 0);
        }
      } else if (base != null) {
        batch.delete(cur, key);
        batch.delete(live, key);
      }
      moveOutIfLarge();
    }
  }

  /** The numbers of keys after the entry. */
  void counts(CountBuckets buckets, NavigableMap<ByteString, KeyChain> changed) {
    buckets.count(changed, batch);
  }

  /** The version at {@code main} is kept, and {@code rev} never had it. */
  void settled(ByteString key, long main) {
    batch.beginPut(settled, KeyLayout.settledKey(main, key), 0);
  }

  void unsettled(ByteString key, long main) {
    batch.delete(settled, KeyLayout.settledKey(main, key));
  }

  void sweep(SweepState state) {
    batch.put(engine.familyId(Family.META), SweepState.key(), state.encode());
  }

  void table(byte[] tableKey, ByteString value) {
    batch.beginPut(engine.familyId(Family.SYS), tableKey, value.size());
    batch.append(value);
  }

  void tableDelete(byte[] tableKey) {
    batch.delete(engine.familyId(Family.SYS), tableKey);
  }

  /** Writes all rows at once, with the state that belongs to them; returns how many bytes. */
  long write(StoreState state) {
    batch.put(engine.familyId(Family.META), StoreState.key(), state.encode());
    LargeWrite rest = large;
    if (rest == null) {
      engine.write(batch.toBytes());
      return batch.size();
    }
    moveOut();
    large = null;
    try (rest) {
      return engine.write(rest);
    }
  }

  private void moveOutIfLarge() {
    if (batch.size() > HEAP_BYTES_MAX) {
      moveOut();
    }
  }

  private void moveOut() {
    LargeWrite into = large;
    if (into == null) {
      into = engine.beginLargeWrite();
      large = into;
    }
    engine.add(into, batch);
    batch.clear();
  }

  private void present(ByteString key, Version newest) {
    batch.beginPut(cur, key, newest.curRowBytes());
    batch.appendCur(newest);
  }

  private void superseded(ByteString key, Version before, long at) {
    batch.beginPut(
        hist,
        KeyLayout.histKey(key, before.mod()),
        Version.HIST_HEADER_BYTES + before.valueBytes());
    batch.append(before.sub());
    batch.append(before.create());
    batch.append(before.version());
    batch.append(before.lease());
    batch.append(at);
    batch.append(before.isHeld() ? before.value() : storedValue(key));
    addedBytes += before.histRowBytes(key);
  }

  /** Of the version before the entry. */
  private ByteString storedValue(ByteString key) {
    byte[] row = engine.get(Family.CUR, key.toByteArray());
    if (row == null) {
      throw new StoreFault("a version that an entry replaces is gone");
    }
    return Version.fromCur(row).value();
  }

  private void happened(EntryEvent event) {
    Version version = event.version();
    Version before = event.before();
    int flags =
        (version.tombstone() ? RevRow.TOMBSTONE : 0) | (event.supersedes() ? RevRow.SUPERSEDES : 0);
    int bytes = RevRow.HEADER_BYTES + event.key().size() + version.value().size();
    batch.beginPut(rev, KeyLayout.revKey(version.mod(), version.sub()), bytes);
    batch.append((byte) flags);
    batch.append(version.create());
    batch.append(version.version());
    batch.append(version.lease());
    batch.append(before == null ? 0L : before.mod());
    batch.append(before == null ? 0 : before.histRowBytes(event.key()));
    batch.append(event.key().size());
    batch.append(event.key());
    batch.append(version.value());
    addedBytes += RevRow.accountedBytes(event.key().size());
  }

  private static long newestBytes(ByteString key, Version version) {
    return 2L * key.size() + version.curRowBytes();
  }
}
