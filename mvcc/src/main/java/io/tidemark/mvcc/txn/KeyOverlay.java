package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.WorkUnits;
import io.tidemark.mvcc.read.KeyValueCursor;
import io.tidemark.mvcc.read.RevisionReader;
import io.tidemark.mvcc.read.SingleKeyCursor;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Overlays the uncommitted writes of a transaction on the committed store. Confined to the apply
 * thread.
 *
 * <p>Reads at a committed revision go to the store. At later revisions, the transaction's versions
 * take precedence over the store's.
 */
public final class KeyOverlay implements RevisionReader {
  /**
   * A pseudo-revision for reads that see every write of the transaction, including those of the
   * unfinished command.
   */
  public static final long LATEST = Long.MAX_VALUE;

  /** The keys per MultiGet, whose values are in memory together. */
  private final int prefetchBatchSize;

  /**
   * Bounds the committed values that a transaction caches; further values are read again when
   * needed.
   */
  private final long maxCachedValueBytes;

  private final StoreReader base;
  private final RecentWriteCache recentWrites;
  private final NavigableMap<ByteString, VersionChain> cache =
      new TreeMap<>(KeyComparator::compare);
  private final NavigableMap<ByteString, VersionChain> changed =
      new TreeMap<>(KeyComparator::compare);

  /**
   * {@link #changed} without the keys that the transaction created and then deleted, which every
   * later range read would have to skip. Built lazily, because most transactions read no range.
   */
  private @Nullable NavigableMap<ByteString, VersionChain> effective;

  /**
   * The key ranges that the transaction has deleted but whose rows are removed only at commit.
   * Reads must skip the stored keys in them.
   */
  private @Nullable KeyRangeSet deferredRanges;

  private long cachedValueBytes;
  private long revision;
  private long compactRevision;

  public KeyOverlay(StoreReader base, RecentWriteCache recentWrites, MemoryBudget.Heap heap) {
    this.prefetchBatchSize = heap.multiGetKeys();
    this.maxCachedValueBytes = heap.applyBufferBytes();
    this.base = base;
    this.recentWrites = recentWrites;
    this.revision = base.state().revision();
    this.compactRevision = base.state().compactRevision();
  }

  public void prefetch(Collection<ByteString> keys) {
    List<ByteString> missing = new ArrayList<>();
    List<byte[]> stored = new ArrayList<>();
    for (ByteString key : keys) {
      if (cache.containsKey(key)) {
        continue;
      }
      VersionedValue cached = recentWrites.get(key);
      if (cached != null) {
        cache.put(key, new VersionChain(cached));
      } else {
        missing.add(key);
        stored.add(key.toByteArray());
      }
    }
    for (int from = 0;
        from < stored.size() && cachedValueBytes <= maxCachedValueBytes;
        from += prefetchBatchSize) {
      int end = Math.min(from + prefetchBatchSize, stored.size());
      List<byte @Nullable []> rows =
          base.backend().multiGet(ColumnFamily.LATEST, stored.subList(from, end), base.options());
      for (int i = from; i < end; i++) {
        byte[] row = rows.get(i - from);
        cache.put(
            missing.get(i),
            new VersionChain(
                applyCacheLimit(row == null ? null : VersionedValue.decodeLatestRow(row))));
      }
    }
  }

  /**
   * Returns the versions of {@code key} in this transaction, like {@link #chain(ByteString)}, but
   * takes the committed version from the cursor's current row instead of reading the store.
   */
  public VersionChain chain(ByteString key, KeyValueCursor cursor) {
    return cache.computeIfAbsent(
        key, absent -> new VersionChain(applyCacheLimit(cursor.toVersion())));
  }

  /** Returns whether the transaction has written {@code key}. */
  public boolean isChanged(ByteString key) {
    return changed.containsKey(key);
  }

  /**
   * Marks {@code range} as deleted although its rows are still stored, so that reads at {@link
   * #LATEST} skip them.
   */
  public void addDeferredRange(KeyRange range) {
    if (deferredRanges == null) {
      deferredRanges = new KeyRangeSet();
    }
    deferredRanges.add(range);
  }

  /**
   * Returns whether {@code key}, if it is stored, is already deleted by this transaction as part of
   * a range whose rows are removed only at commit.
   */
  public boolean isDeferred(ByteString key) {
    return deferredRanges != null && deferredRanges.contains(key) && !isChanged(key);
  }

  private @Nullable VersionedValue applyCacheLimit(@Nullable VersionedValue stored) {
    return stored == null || !stored.isValueLoaded() || tryReserve(stored)
        ? stored
        : stored.withoutValue();
  }

  private boolean tryReserve(VersionedValue stored) {
    cachedValueBytes += stored.valueBytes();
    return cachedValueBytes <= maxCachedValueBytes;
  }

  /**
   * Loads the separated value of the chain's committed version, if it is visible at {@code
   * revision} and the cache has capacity.
   */
  public void cacheValue(VersionChain chain, long revision) {
    // The transaction's own versions always have their values.
    VersionedValue visible = chain.visibleAt(revision);
    if (visible != null && !visible.isValueLoaded() && visible.separated() && tryReserve(visible)) {
      chain.setLoadedBase(base.withValue(visible));
    }
  }

  /** Like {@link #find} at an uncommitted revision, but reports no work. */
  public @Nullable VersionedValue peek(ByteString key, long resolved) {
    if (resolved == LATEST && isDeferred(key)) {
      return null;
    }
    VersionChain chain = chain(key);
    cacheValue(chain, resolved);
    VersionedValue visible = chain.visibleAt(resolved);
    return visible == null || visible.isValueLoaded()
        ? visible
        : Objects.requireNonNull(base.find(key, LATEST));
  }

  /** Returns the size of the latest value, or 0. Reports the same work as {@link #find}. */
  public int valueBytes(ByteString key) {
    base.meter().add(WorkUnits.SEEK, 0);
    VersionedValue newest = isDeferred(key) ? null : chain(key).newest();
    int bytes = newest == null ? 0 : newest.valueBytes();
    base.meter().add(0, bytes);
    return bytes;
  }

  public VersionChain chain(ByteString key) {
    VersionChain chain = cache.get(key);
    if (chain == null) {
      VersionedValue cached = recentWrites.get(key);
      chain =
          cached != null
              ? new VersionChain(cached)
              : new VersionChain(applyCacheLimit(base.findRow(key, LATEST)));
      cache.put(key, chain);
    }
    return chain;
  }

  public void add(ByteString key, VersionChain chain, VersionedValue version) {
    chain.add(version);
    changed.put(key, chain);
    if (effective == null) {
      return;
    }
    if (chain.isAbsentBeforeAndAfter()) {
      effective.remove(key);
    } else {
      effective.put(key, chain);
    }
  }

  public NavigableMap<ByteString, VersionChain> changed() {
    return changed;
  }

  public long revision() {
    return revision;
  }

  public void setRevision(long newRevision) {
    revision = newRevision;
  }

  public long compactRevision() {
    return compactRevision;
  }

  public void compact(long newCompactRevision) {
    compactRevision = newCompactRevision;
  }

  @Override
  public long resolve(long requested) {
    return requested <= 0 ? LATEST : RevisionException.check(requested, compactRevision, revision);
  }

  /**
   * Returns the version of {@code key} at a revision from {@link #resolve}, or null if the key did
   * not exist.
   */
  public @Nullable VersionedValue find(ByteString key, long resolved) {
    // A cached key costs the same, because the caches differ between members.
    base.meter()
        .add(isCommitted(resolved) ? WorkUnits.SEEK + WorkUnits.ITERATOR : WorkUnits.SEEK, 0);
    VersionedValue found = lookUp(key, resolved);
    base.meter().add(0, found == null ? 0 : found.valueBytes());
    return found;
  }

  private @Nullable VersionedValue lookUp(ByteString key, long resolved) {
    if (isCommitted(resolved)) {
      if (base.meter().isStarted()) {
        // The search starts at the latest version, whose row may hold its value.
        VersionedValue latest = base.findRow(key, LATEST);
        base.meter().add(0, latest == null ? 0 : latest.valueBytes());
      }
      return base.find(key, resolved);
    }
    return peek(key, resolved);
  }

  @Override
  public KeyValueCursor cursor(KeyRange range, long resolved) {
    if (range.isSingle()) {
      return new SingleKeyCursor(range.key(), find(range.key(), resolved));
    }
    if (isCommitted(resolved)) {
      return base.cursor(range, resolved);
    }
    KeyValueCursor stored =
        deferredRanges == null || resolved != LATEST
            ? base.cursor(range, base.state().revision())
            : new ConcatenatedCursor(deferredRanges.complementIn(range));
    NavigableMap<ByteString, VersionChain> writes = writesInRange(range, resolved);
    return writes.isEmpty() ? stored : new OverlayCursor(stored, writes, resolved);
  }

  @Override
  public long count(KeyRange range, long resolved) {
    if (range.isEmpty()) {
      return 0;
    }
    if (range.isSingle()) {
      return find(range.key(), resolved) == null ? 0 : 1;
    }
    if (isCommitted(resolved)) {
      return base.count(range, resolved);
    }
    KeyRangeSet hidden = resolved == LATEST ? deferredRanges : null;
    long count = 0;
    for (KeyRange part : hidden == null ? List.of(range) : hidden.complementIn(range)) {
      count += base.count(part, base.state().revision());
    }
    for (Map.Entry<ByteString, VersionChain> write : writesInRange(range, resolved).entrySet()) {
      base.meter().add(1, write.getKey().size());
      VersionChain chain = write.getValue();
      boolean counted =
          chain.base() != null && (hidden == null || !hidden.contains(write.getKey()));
      count += (chain.visibleAt(resolved) == null ? 0 : 1) - (counted ? 1 : 0);
    }
    return count;
  }

  private boolean isCommitted(long resolved) {
    return resolved <= base.state().revision();
  }

  private NavigableMap<ByteString, VersionChain> writesInRange(KeyRange range, long resolved) {
    NavigableMap<ByteString, VersionChain> writes = resolved == LATEST ? effective() : changed;
    return range.isUnbounded()
        ? writes.tailMap(range.key(), true)
        : writes.subMap(range.key(), true, range.rangeEnd(), false);
  }

  private NavigableMap<ByteString, VersionChain> effective() {
    if (effective == null) {
      effective = new TreeMap<>(changed);
      effective.values().removeIf(VersionChain::isAbsentBeforeAndAfter);
    }
    return effective;
  }

  /** Iterates over the latest committed versions in several disjoint, ascending ranges. */
  private final class ConcatenatedCursor extends KeyValueCursor {
    private final Iterator<KeyRange> ranges;
    private @Nullable KeyValueCursor current;

    ConcatenatedCursor(List<KeyRange> ranges) {
      this.ranges = ranges.iterator();
    }

    @Override
    public boolean next() {
      KeyValueCursor cursor = current;
      while (cursor == null || !cursor.next()) {
        close();
        if (!ranges.hasNext()) {
          return false;
        }
        cursor = base.cursor(ranges.next(), base.state().revision());
        current = cursor;
      }
      copyFrom(cursor);
      return true;
    }

    @Override
    public void close() {
      if (current != null) {
        current.close();
        current = null;
      }
    }
  }

  /**
   * Merges a transaction's uncommitted versions with the latest committed ones; the uncommitted
   * versions take precedence.
   */
  private final class OverlayCursor extends KeyValueCursor {
    private final KeyValueCursor stored;
    private final NavigableMap<ByteString, VersionChain> writes;
    private final long resolved;
    private Map.@Nullable Entry<ByteString, VersionChain> writeEntry;
    private byte[] writeKey = {};
    private boolean hasStored;
    private boolean started;

    /** Creates a cursor. The caller may write the current key while iterating. */
    OverlayCursor(
        KeyValueCursor stored, NavigableMap<ByteString, VersionChain> writes, long resolved) {
      this.stored = stored;
      this.writes = writes;
      this.resolved = resolved;
    }

    @Override
    public boolean next() {
      if (!started) {
        started = true;
        hasStored = stored.next();
        nextWrite();
      }
      while (true) {
        Map.Entry<ByteString, VersionChain> write = writeEntry;
        if (write == null || (hasStored && Arrays.compareUnsigned(stored.key, writeKey) < 0)) {
          return emitStored();
        }
        boolean isStored = hasStored && Arrays.equals(stored.key, writeKey);
        VersionedValue visible = write.getValue().visibleAt(resolved);
        long valueBytes = visible == null ? 0 : visible.valueBytes();
        base.meter().add(WorkUnits.UNCOMMITTED_KEY, writeKey.length + valueBytes);
        nextWrite();
        if (isStored && visible == write.getValue().base()) {
          // Return the stored row, because the transaction's copy of this version may lack the
          // value.
          return emitStored();
        }
        if (isStored) {
          hasStored = stored.next();
        }
        if (visible != null) {
          set(write.getKey().toByteArray(), visible, null);
          return true;
        }
      }
    }

    private boolean emitStored() {
      if (!hasStored) {
        return false;
      }
      copyFrom(stored);
      hasStored = stored.next();
      return true;
    }

    private void nextWrite() {
      writeEntry =
          writeEntry == null ? writes.firstEntry() : writes.higherEntry(writeEntry.getKey());
      if (writeEntry != null) {
        writeKey = writeEntry.getKey().toByteArray();
      }
    }

    @Override
    public void close() {
      stored.close();
    }
  }
}
