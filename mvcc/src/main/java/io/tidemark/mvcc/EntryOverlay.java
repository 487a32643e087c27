package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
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
final class EntryOverlay implements RevisionSource {
  /** Resolved revision that sees the running command's own writes. */
  static final long NOW = Long.MAX_VALUE;

  private static final int PREFETCH_KEYS = 64;

  /** Stored values that an entry keeps at hand; it reads others again when it needs them. */
  private static final long HELD_BYTES_MAX = 16L * 1024 * 1024;

  private final StoreReader base;
  private final LatestVersions latest;
  private final NavigableMap<ByteString, KeyChain> known = new TreeMap<>(KeyOrder::compare);
  private final NavigableMap<ByteString, KeyChain> changed = new TreeMap<>(KeyOrder::compare);

  /**
   * {@link #changed} without the keys that the entry created and deleted again, which each further
   * range would have to skip. Built for the first range: most entries have none.
   */
  private @Nullable NavigableMap<ByteString, KeyChain> effective;

  private long heldBytes;
  private long revision;
  private long compactRevision;

  EntryOverlay(StoreReader base, LatestVersions latest) {
    this.base = base;
    this.latest = latest;
    this.revision = base.state().revision();
    this.compactRevision = base.state().compactRevision();
  }

  void prefetch(Collection<ByteString> keys) {
    List<ByteString> missing = new ArrayList<>();
    List<byte[]> stored = new ArrayList<>();
    for (ByteString key : keys) {
      if (known.containsKey(key)) {
        continue;
      }
      Version lately = latest.find(key);
      if (lately != null) {
        known.put(key, new KeyChain(lately));
      } else {
        missing.add(key);
        stored.add(key.toByteArray());
      }
    }
    for (int from = 0; from < stored.size(); from += PREFETCH_KEYS) {
      int end = Math.min(from + PREFETCH_KEYS, stored.size());
      List<byte @Nullable []> rows = base.engine().multiGet(Family.CUR, stored.subList(from, end));
      for (int i = from; i < end; i++) {
        byte[] row = rows.get(i - from);
        known.put(missing.get(i), new KeyChain(held(row == null ? null : Version.fromCur(row))));
      }
    }
  }

  /** The keys that are in {@code range} now. What the store has of them is known then. */
  List<ByteString> learn(KeyRange range) {
    List<ByteString> found = new ArrayList<>();
    if (range.isEmpty()) {
      return found;
    }
    try (VisibleCursor cursor = cursor(range, NOW)) {
      while (cursor.next()) {
        ByteString key = UnsafeByteOperations.unsafeWrap(cursor.key);
        if (!known.containsKey(key)) {
          known.put(key, new KeyChain(held(cursor.toVersion())));
        }
        found.add(key);
      }
    }
    return found;
  }

  private @Nullable Version held(@Nullable Version stored) {
    if (stored == null) {
      return null;
    }
    heldBytes += stored.valueBytes();
    return heldBytes > HELD_BYTES_MAX ? stored.left() : stored;
  }

  /** The version with its value; {@code version} is one of {@code key}'s in this entry. */
  Version whole(ByteString key, Version version) {
    return version.isHeld() ? version : Objects.requireNonNull(base.find(key, NOW));
  }

  KeyChain chain(ByteString key) {
    KeyChain chain = known.get(key);
    if (chain == null) {
      Version lately = latest.find(key);
      chain = new KeyChain(lately != null ? lately : held(base.find(key, NOW)));
      known.put(key, chain);
    }
    return chain;
  }

  void add(ByteString key, KeyChain chain, Version version) {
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

  NavigableMap<ByteString, KeyChain> changed() {
    return changed;
  }

  long revision() {
    return revision;
  }

  void nextRevision() {
    revision++;
  }

  long compactRevision() {
    return compactRevision;
  }

  void compact(long newCompactRevision) {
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
  public @Nullable Version find(ByteString key, long resolved) {
    if (inBase(resolved)) {
      return base.find(key, resolved);
    }
    Version visible = chain(key).visibleAt(resolved);
    return visible == null ? null : whole(key, visible);
  }

  @Override
  public VisibleCursor cursor(KeyRange range, long resolved) {
    if (range.isSingle()) {
      return new PointCursor(range.key(), find(range.key(), resolved));
    }
    VisibleCursor stored = base.cursor(range, Math.min(resolved, base.state().revision()));
    Map<ByteString, KeyChain> own = inBase(resolved) ? Map.of() : ownIn(range, resolved);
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
    Iterator<KeyChain> chains = ownIn(range, resolved).values().iterator();
    while (chains.hasNext()) {
      KeyChain chain = chains.next();
      count += (chain.visibleAt(resolved) == null ? 0 : 1) - (chain.base() == null ? 0 : 1);
    }
    return count;
  }

  private boolean inBase(long resolved) {
    return resolved <= base.state().revision();
  }

  private Map<ByteString, KeyChain> ownIn(KeyRange range, long resolved) {
    NavigableMap<ByteString, KeyChain> own = resolved == NOW ? effective() : changed;
    return range.isUnbounded()
        ? own.tailMap(range.key(), true)
        : own.subMap(range.key(), true, range.rangeEnd(), false);
  }

  private NavigableMap<ByteString, KeyChain> effective() {
    if (effective == null) {
      effective = new TreeMap<>(changed);
      effective.values().removeIf(KeyChain::isAbsentBeforeAndAfter);
    }
    return effective;
  }
}
