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
  public static final long NOW = Long.MAX_VALUE;

  private static final int PREFETCH_KEYS = 64;

  /** Stored values that an entry keeps at hand; it reads others again when it needs them. */
  private static final long HELD_BYTES_MAX = 16L * 1024 * 1024;

  private final StoreReader base;
  private final RecentWriteCache latest;
  private final NavigableMap<ByteString, VersionChain> known =
      new TreeMap<>(KeyComparator::compare);
  private final NavigableMap<ByteString, VersionChain> changed =
      new TreeMap<>(KeyComparator::compare);

  /**
   * {@link #changed} without the keys that the entry created and deleted again, which each further
   * range would have to skip. Built for the first range: most entries have none.
   */
  private @Nullable NavigableMap<ByteString, VersionChain> effective;

  private long heldBytes;
  private long revision;
  private long compactRevision;

  public KeyOverlay(StoreReader base, RecentWriteCache latest) {
    this.base = base;
    this.latest = latest;
    this.revision = base.state().revision();
    this.compactRevision = base.state().compactRevision();
  }

  public void prefetch(Collection<ByteString> keys) {
    List<ByteString> missing = new ArrayList<>();
    List<byte[]> stored = new ArrayList<>();
    for (ByteString key : keys) {
      if (known.containsKey(key)) {
        continue;
      }
      VersionedValue lately = latest.find(key);
      if (lately != null) {
        known.put(key, new VersionChain(lately));
      } else {
        missing.add(key);
        stored.add(key.toByteArray());
      }
    }
    for (int from = 0; from < stored.size(); from += PREFETCH_KEYS) {
      int end = Math.min(from + PREFETCH_KEYS, stored.size());
      List<byte @Nullable []> rows =
          base.engine().multiGet(ColumnFamily.CUR, stored.subList(from, end));
      for (int i = from; i < end; i++) {
        byte[] row = rows.get(i - from);
        known.put(
            missing.get(i),
            new VersionChain(held(row == null ? null : VersionedValue.fromCur(row))));
      }
    }
  }

  /** The keys that are in {@code range} now. What the store has of them is known then. */
  public List<ByteString> learn(KeyRange range) {
    List<ByteString> found = new ArrayList<>();
    if (range.isEmpty()) {
      return found;
    }
    try (KeyValueCursor cursor = cursor(range, NOW)) {
      while (cursor.next()) {
        ByteString key = UnsafeByteOperations.unsafeWrap(cursor.key);
        if (!known.containsKey(key)) {
          known.put(key, new VersionChain(held(cursor.toVersion())));
        }
        found.add(key);
      }
    }
    return found;
  }

  private @Nullable VersionedValue held(@Nullable VersionedValue stored) {
    if (stored == null) {
      return null;
    }
    heldBytes += stored.valueBytes();
    return heldBytes > HELD_BYTES_MAX ? stored.left() : stored;
  }

  /** The version with its value; {@code version} is one of {@code key}'s in this entry. */
  public VersionedValue whole(ByteString key, VersionedValue version) {
    return version.isHeld() ? version : Objects.requireNonNull(base.find(key, NOW));
  }

  public VersionChain chain(ByteString key) {
    VersionChain chain = known.get(key);
    if (chain == null) {
      VersionedValue lately = latest.find(key);
      chain = new VersionChain(lately != null ? lately : held(base.find(key, NOW)));
      known.put(key, chain);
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

  public void nextRevision() {
    revision++;
  }

  public long compactRevision() {
    return compactRevision;
  }

  public void compact(long newCompactRevision) {
    compactRevision = newCompactRevision;
  }

  @Override
  public long resolve(long asked) {
    if (asked <= 0) {
      return NOW;
    }
    if (asked > revision) {
      throw new FutureRevisionException(asked, revision);
    }
    if (asked < compactRevision) {
      throw new CompactedException(asked, compactRevision);
    }
    return asked;
  }

  @Override
  public @Nullable VersionedValue find(ByteString key, long resolved) {
    if (inBase(resolved)) {
      return base.find(key, resolved);
    }
    VersionedValue visible = chain(key).visibleAt(resolved);
    return visible == null ? null : whole(key, visible);
  }

  @Override
  public KeyValueCursor cursor(KeyRange range, long resolved) {
    if (range.isSingle()) {
      return new SingleKeyCursor(range.key(), find(range.key(), resolved));
    }
    KeyValueCursor stored = base.cursor(range, Math.min(resolved, base.state().revision()));
    Map<ByteString, VersionChain> own = inBase(resolved) ? Map.of() : ownIn(range, resolved);
    return own.isEmpty() ? stored : new OverlayCursor(stored, own, resolved);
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
    if (inBase(resolved)) {
      return count;
    }
    Iterator<VersionChain> chains = ownIn(range, resolved).values().iterator();
    while (chains.hasNext()) {
      VersionChain chain = chains.next();
      count += (chain.visibleAt(resolved) == null ? 0 : 1) - (chain.base() == null ? 0 : 1);
    }
    return count;
  }

  private boolean inBase(long resolved) {
    return resolved <= base.state().revision();
  }

  private Map<ByteString, VersionChain> ownIn(KeyRange range, long resolved) {
    NavigableMap<ByteString, VersionChain> own = resolved == NOW ? effective() : changed;
    return range.isUnbounded()
        ? own.tailMap(range.key(), true)
        : own.subMap(range.key(), true, range.rangeEnd(), false);
  }

  private NavigableMap<ByteString, VersionChain> effective() {
    if (effective == null) {
      effective = new TreeMap<>(changed);
      effective.values().removeIf(VersionChain::isAbsentBeforeAndAfter);
    }
    return effective;
  }
}
