package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Caches the attached key of each lease that has at most one. Most leases do, and when thousands
 * expire together, scanning the store for each lease's keys dominates the cost.
 *
 * <p>A lease is cached from its grant, if that happened after the store was opened, until it gets a
 * second key. On a miss the caller reads the store, with the same result. Holds at most {@link
 * #maxBytes}; when full, new entries are not cached. The cache includes the uncommitted changes of
 * the log entry being applied, and must be discarded if that entry fails. Confined to the apply
 * thread.
 */
final class SingleKeyLeaseCache {
  /** The estimated size of a cache entry, excluding the key bytes. */
  static final int ENTRY_OVERHEAD_BYTES = 128;

  private final Map<Long, ByteString> keys = new HashMap<>();
  private final long maxBytes;
  private long bytes;

  SingleKeyLeaseCache(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Caches a new lease with no keys. */
  void onGrant(long id) {
    putIfFits(id, ByteString.EMPTY);
  }

  void onAttach(long id, ByteString key) {
    ByteString before = remove(id);
    if (before != null && before.isEmpty()) {
      putIfFits(id, key);
    }
  }

  void onDetach(long id, ByteString key) {
    ByteString before = keys.get(id);
    if (before != null && before.equals(key)) {
      remove(id);
      putIfFits(id, ByteString.EMPTY);
    }
  }

  void onRevoke(long id) {
    remove(id);
  }

  /** Returns all keys of the lease, or null on a cache miss. */
  @Nullable List<ByteString> get(long id) {
    ByteString key = keys.get(id);
    if (key == null) {
      return null;
    }
    return key.isEmpty() ? List.of() : List.of(key);
  }

  private void putIfFits(long id, ByteString key) {
    long needed = ENTRY_OVERHEAD_BYTES + key.size();
    if (bytes + needed <= maxBytes) {
      bytes += needed;
      // Copy the key: it may be a slice that would retain the whole log entry.
      keys.put(id, ByteString.copyFrom(key.toByteArray()));
    }
  }

  private @Nullable ByteString remove(long id) {
    ByteString key = keys.remove(id);
    if (key != null) {
      bytes -= ENTRY_OVERHEAD_BYTES + key.size();
    }
    return key;
  }
}
