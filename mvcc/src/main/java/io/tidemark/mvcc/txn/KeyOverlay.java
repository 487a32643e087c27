package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.model.HashedKey;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import io.tidemark.mvcc.read.ConcatenatedCursor;
import io.tidemark.mvcc.read.KeyValueCursor;
import io.tidemark.mvcc.read.ListCursor;
import io.tidemark.mvcc.read.RevisionReader;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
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
 * <p>Reads see every write of the transaction, including those of the unfinished command.
 */
public final class KeyOverlay implements RevisionReader {
  /**
   * Bounds the committed values that a transaction caches; further values are read again when
   * needed.
   */
  private final long maxCachedValueBytes;

  private final StoreReader base;
  private final RecentWriteCache recentWrites;
  private final Map<HashedKey, VersionChain> cache = new HashMap<>();
  private final List<VersionChain> changed = new ArrayList<>();

  /** The keys whose committed value has been read from the store. */
  private final List<VersionChain> loaded = new ArrayList<>();

  /**
   * {@link #changed} without the keys that hide no stored key outside {@link #deletedRanges}, which
   * every later scan would have to skip. Built lazily, because most transactions scan no range.
   */
  private @Nullable NavigableMap<ByteString, VersionChain> effective;

  /** The ranges that the transaction has deleted. Reads skip the stored keys in them. */
  private @Nullable KeyRangeSet deletedRanges;

  private int rangeDeletions;
  private long cachedValueBytes;
  private long revision;
  private long compactRevision;

  public KeyOverlay(StoreReader base, RecentWriteCache recentWrites, MemoryBudget.Heap heap) {
    this.maxCachedValueBytes = heap.applyBufferBytes();
    this.base = base;
    this.recentWrites = recentWrites;
    this.revision = base.state().revision();
    this.compactRevision = base.state().compactRevision();
  }

  /**
   * Returns the versions of {@code key} in this transaction, like {@link #chain(ByteString)}, but
   * takes the committed version from the cursor's current row instead of reading the store.
   */
  public VersionChain chain(ByteString key, KeyValueCursor cursor) {
    return cache.computeIfAbsent(new HashedKey(key), _ -> new VersionChain(key, cursor.version));
  }

  /** Returns whether the transaction has written {@code key}. */
  public boolean isChanged(ByteString key) {
    VersionChain chain = cache.get(new HashedKey(key));
    return chain != null && chain.isChanged();
  }

  /** Returns the keys and the ranges that the transaction has changed, which a scan may pass. */
  public int changes() {
    return changed.size() + rangeDeletions;
  }

  /** Records that all keys of {@code range} have been deleted, at once or deferred. */
  public void addDeletedRange(KeyRange range) {
    range.partOf(effective()).clear();
    deletedRanges = deletedRanges == null ? new KeyRangeSet() : deletedRanges;
    deletedRanges.add(range);
    rangeDeletions++;
  }

  /**
   * Returns whether {@code key}, if it is stored, is already deleted by this transaction as part of
   * a range whose rows are removed only at commit.
   */
  public boolean isDeferred(ByteString key) {
    return deletedRanges != null && deletedRanges.contains(key) && !isChanged(key);
  }

  /**
   * Loads the value of the chain's committed version, if it is the latest and the cache has room.
   */
  public void cacheValue(VersionChain chain) {
    chain.markValueRead();
    // The transaction's own versions always have their values.
    VersionedValue newest = chain.newest();
    if (newest != null
        && !newest.isValueLoaded()
        && (cachedValueBytes += newest.valueBytes()) <= maxCachedValueBytes) {
      chain.setLoadedBase(base.withValue(chain.rowKey(), newest));
      loaded.add(chain);
    }
  }

  /** Returns the latest version, whose value may not be loaded, or null if there is none. */
  public @Nullable VersionedValue find(ByteString key) {
    return isDeferred(key) ? null : chain(key).newest();
  }

  /** Returns the latest version, which must exist, with its value. */
  public VersionedValue findWithValue(ByteString key) {
    VersionChain chain = chain(key);
    cacheValue(chain);
    return base.withValue(chain.rowKey(), Objects.requireNonNull(chain.newest()));
  }

  @Override
  public VersionedValue withValue(byte[] key, VersionedValue version) {
    return findWithValue(ByteString.copyFrom(key));
  }

  public VersionChain chain(ByteString key) {
    HashedKey hashed = new HashedKey(key);
    VersionChain chain = cache.get(hashed);
    if (chain == null) {
      VersionedValue cached = recentWrites.get(key);
      chain = new VersionChain(key, cached != null ? cached : base.findRow(key, Long.MAX_VALUE));
      cache.put(hashed, chain);
    }
    return chain;
  }

  public void add(VersionChain chain, VersionedValue version) {
    if (!chain.isChanged()) {
      changed.add(chain);
    }
    chain.add(version);
    if (effective != null) {
      updateEffective(effective, chain);
    }
  }

  private static void updateEffective(Map<ByteString, VersionChain> effective, VersionChain chain) {
    if (chain.isAbsentBeforeAndAfter()) {
      effective.remove(chain.key());
    } else {
      effective.put(chain.key(), chain);
    }
  }

  /** Sorts the keys that the transaction has written, and returns them in ascending order. */
  public List<VersionChain> sortChanged() {
    changed.sort((left, right) -> Arrays.compareUnsigned(left.rowKey(), right.rowKey()));
    return changed;
  }

  /**
   * Passes the written keys to the cache of recent writes, and also those whose value was only
   * read: a client whose compare has failed is about to try again.
   */
  public void updateRecentWrites() {
    for (VersionChain chain : loaded) {
      if (!chain.isChanged()) {
        recentWrites.update(chain);
      }
    }
    changed.forEach(recentWrites::update);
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

  /** Opens a cursor in ascending order, which is all that applying a command needs. */
  @Override
  public KeyValueCursor cursor(KeyRange range, boolean descending) {
    if (range.isSingle()) {
      return ListCursor.of(range.key(), find(range.key()), this);
    }
    RevisionReader committed = base.at(base.state().revision());
    KeyValueCursor stored =
        deletedRanges == null
            ? committed.cursor(range, false)
            : new ConcatenatedCursor(
                undeletedParts(range).iterator(), part -> committed.cursor(part, false));
    NavigableMap<ByteString, VersionChain> writes = range.partOf(effective());
    return writes.isEmpty() ? stored : new OverlayCursor(stored, writes);
  }

  /** Returns the parts of a range that no deletion of a range has covered, in ascending order. */
  public List<KeyRange> undeletedParts(KeyRange range) {
    return deletedRanges == null ? List.of(range) : deletedRanges.complementIn(range);
  }

  /** Counts a single key, or none. */
  @Override
  public long count(KeyRange range) {
    return range.isSingle() && find(range.key()) != null ? 1 : 0;
  }

  private NavigableMap<ByteString, VersionChain> effective() {
    if (effective == null) {
      effective = new TreeMap<>(KeyComparator::compare);
      for (VersionChain chain : changed) {
        updateEffective(effective, chain);
      }
    }
    return effective;
  }

  /**
   * Merges a transaction's uncommitted versions with the latest committed ones; the uncommitted
   * versions take precedence.
   */
  private static final class OverlayCursor extends KeyValueCursor {
    private final KeyValueCursor stored;
    private final NavigableMap<ByteString, VersionChain> writes;
    private Map.@Nullable Entry<ByteString, VersionChain> writeEntry;
    private byte[] writeKey = {};
    private boolean hasStored;
    private boolean started;

    /** {@link #stored} advances only when it must, because that may close what loads its value. */
    private boolean storedPassed = true;

    /** Creates a cursor. The caller may write the current key while iterating. */
    OverlayCursor(KeyValueCursor stored, NavigableMap<ByteString, VersionChain> writes) {
      this.stored = stored;
      this.writes = writes;
    }

    @Override
    public boolean next() {
      if (!started) {
        started = true;
        nextWrite();
      }
      while (true) {
        if (storedPassed) {
          hasStored = stored.next();
          storedPassed = false;
        }
        Map.Entry<ByteString, VersionChain> write = writeEntry;
        if (write == null || (hasStored && Arrays.compareUnsigned(stored.key, writeKey) < 0)) {
          copyFrom(stored);
          storedPassed = hasStored;
          return hasStored;
        }
        storedPassed = hasStored && Arrays.equals(stored.key, writeKey);
        nextWrite();
        VersionedValue visible = write.getValue().newest();
        if (visible != null) {
          set(write.getKey().toByteArray(), visible, null);
          return true;
        }
      }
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
