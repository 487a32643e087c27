package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.mvcc.model.FutureRevisionException;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.read.KeyValueCursor;
import io.tidemark.mvcc.read.RevisionReader;
import io.tidemark.mvcc.read.SingleKeyCursor;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The keys of an entry over the store as it was before it. Thread: apply.
 *
 * <p>At a revision the store already had, the store answers. Above that the entry's own versions
 * win over the store's newest ones.
 */
public final class KeyOverlay implements RevisionReader {
  /** Resolved revision that sees the running command's own writes. */
  public static final long LATEST = Long.MAX_VALUE;

  private static final int PREFETCH_BATCH_SIZE = 64;

  /** Stored values that an entry keeps at hand; it reads others again when it needs them. */
  private static final long MAX_CACHED_VALUE_BYTES = 16L * 1024 * 1024;

  private final StoreReader base;
  private final RecentWriteCache recentWrites;
  private final NavigableMap<ByteString, VersionChain> cache =
      new TreeMap<>(KeyComparator::compare);
  private final NavigableMap<ByteString, VersionChain> changed =
      new TreeMap<>(KeyComparator::compare);

  /**
   * {@link #changed} without the keys that the entry created and deleted again, which each further
   * range would have to skip. Built for the first range: most entries have none.
   */
  private @Nullable NavigableMap<ByteString, VersionChain> effective;

  private long cachedValueBytes;
  private long revision;
  private long compactRevision;

  public KeyOverlay(StoreReader base, RecentWriteCache recentWrites) {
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
    for (int from = 0; from < stored.size(); from += PREFETCH_BATCH_SIZE) {
      int end = Math.min(from + PREFETCH_BATCH_SIZE, stored.size());
      List<byte @Nullable []> rows =
          base.backend().multiGet(ColumnFamily.CUR, stored.subList(from, end));
      for (int i = from; i < end; i++) {
        byte[] row = rows.get(i - from);
        cache.put(
            missing.get(i),
            new VersionChain(
                applyCacheLimit(row == null ? null : VersionedValue.decodeCurRow(row))));
      }
    }
  }

  /** The keys that are in {@code range} now. What the store has of them is known then. */
  public List<ByteString> loadRange(KeyRange range) {
    List<ByteString> found = new ArrayList<>();
    if (range.isEmpty()) {
      return found;
    }
    try (KeyValueCursor cursor = cursor(range, LATEST)) {
      while (cursor.next()) {
        ByteString key = UnsafeByteOperations.unsafeWrap(cursor.key);
        if (!cache.containsKey(key)) {
          cache.put(key, new VersionChain(applyCacheLimit(cursor.toVersion())));
        }
        found.add(key);
      }
    }
    return found;
  }

  private @Nullable VersionedValue applyCacheLimit(@Nullable VersionedValue stored) {
    if (stored == null) {
      return null;
    }
    cachedValueBytes += stored.valueBytes();
    return cachedValueBytes > MAX_CACHED_VALUE_BYTES ? stored.withoutValue() : stored;
  }

  /** The version with its value; {@code version} is one of {@code key}'s in this entry. */
  public VersionedValue withValue(ByteString key, VersionedValue version) {
    return version.isValueLoaded() ? version : Objects.requireNonNull(base.find(key, LATEST));
  }

  public VersionChain chain(ByteString key) {
    VersionChain chain = cache.get(key);
    if (chain == null) {
      VersionedValue cached = recentWrites.get(key);
      chain = new VersionChain(cached != null ? cached : applyCacheLimit(base.find(key, LATEST)));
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

  public void incrementRevision() {
    revision++;
  }

  public long compactRevision() {
    return compactRevision;
  }

  public void compact(long newCompactRevision) {
    compactRevision = newCompactRevision;
  }

  @Override
  public long resolve(long requested) {
    if (requested <= 0) {
      return LATEST;
    }
    if (requested > revision) {
      throw new FutureRevisionException(requested, revision);
    }
    if (requested < compactRevision) {
      throw new CompactedException(requested, compactRevision);
    }
    return requested;
  }

  @Override
  public @Nullable VersionedValue find(ByteString key, long resolved) {
    if (isCommitted(resolved)) {
      return base.find(key, resolved);
    }
    VersionedValue visible = chain(key).visibleAt(resolved);
    return visible == null ? null : withValue(key, visible);
  }

  @Override
  public KeyValueCursor cursor(KeyRange range, long resolved) {
    if (range.isSingle()) {
      return new SingleKeyCursor(range.key(), find(range.key(), resolved));
    }
    KeyValueCursor stored = base.cursor(range, Math.min(resolved, base.state().revision()));
    Map<ByteString, VersionChain> writes =
        isCommitted(resolved) ? Map.of() : writesInRange(range, resolved);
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
    long count = base.count(range, Math.min(resolved, base.state().revision()));
    if (isCommitted(resolved)) {
      return count;
    }
    Iterator<VersionChain> chains = writesInRange(range, resolved).values().iterator();
    while (chains.hasNext()) {
      VersionChain chain = chains.next();
      count += (chain.visibleAt(resolved) == null ? 0 : 1) - (chain.base() == null ? 0 : 1);
    }
    return count;
  }

  private boolean isCommitted(long resolved) {
    return resolved <= base.state().revision();
  }

  private Map<ByteString, VersionChain> writesInRange(KeyRange range, long resolved) {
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
}
