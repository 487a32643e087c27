package io.tidemark.statemachine.lease;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The only key of each lease that holds one, or that it holds none. Most leases are like that, and
 * when thousands end together, to search the store for the keys of each costs more than the rest.
 *
 * <p>It knows leases granted since the store was opened, until they hold a second key; about the
 * others the store has to be asked, which gives the same. Bound: bytes; policy: what doesn't fit
 * isn't known. What is known is ahead of the store by the entry that is being applied: if that
 * fails, all of this is given up. Thread: apply.
 */
final class SingleKeyLeaseCache {
  static final long MAX_BYTES = 32L << 20;

  /** What an entry takes beside the bytes of its key. */
  static final int ENTRY_OVERHEAD_BYTES = 128;

  private final Map<Long, ByteString> keys = new HashMap<>();
  private long bytes;

  /** A new lease, which holds no key. */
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

  /** All keys of the lease, or null if that isn't known here. */
  @Nullable List<ByteString> get(long id) {
    ByteString key = keys.get(id);
    if (key == null) {
      return null;
    }
    return key.isEmpty() ? List.of() : List.of(key);
  }

  private void putIfFits(long id, ByteString key) {
    long needed = ENTRY_OVERHEAD_BYTES + key.size();
    if (bytes + needed <= MAX_BYTES) {
      bytes += needed;
      // A copy: the key may be a part of a whole entry of the log.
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
