package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.read.KeyValueCursor;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Merges an entry's own versions, which win, with the store's newest ones. Thread: apply. */
final class OverlayCursor extends KeyValueCursor {
  private final KeyValueCursor stored;
  private final Iterator<Map.Entry<ByteString, VersionChain>> own;
  private final long revision;
  private Map.@Nullable Entry<ByteString, VersionChain> ownEntry;
  private byte[] ownKey = {};
  private boolean hasStored;
  private boolean started;

  OverlayCursor(KeyValueCursor stored, Map<ByteString, VersionChain> own, long revision) {
    this.stored = stored;
    this.own = own.entrySet().iterator();
    this.revision = revision;
  }

  @Override
  public boolean next() {
    if (!started) {
      started = true;
      hasStored = stored.next();
      nextOwn();
    }
    while (true) {
      Map.Entry<ByteString, VersionChain> mine = ownEntry;
      if (mine == null || (hasStored && Arrays.compareUnsigned(stored.key, ownKey) < 0)) {
        return showStored();
      }
      boolean isStored = hasStored && Arrays.equals(stored.key, ownKey);
      VersionedValue visible = mine.getValue().visibleAt(revision);
      nextOwn();
      if (isStored && visible == mine.getValue().base()) {
        return showStored(); // the entry may not have its value at hand
      }
      if (isStored) {
        hasStored = stored.next();
      }
      if (visible != null) {
        show(mine.getKey(), visible);
        return true;
      }
    }
  }

  private boolean showStored() {
    if (!hasStored) {
      return false;
    }
    showSameAs(stored);
    hasStored = stored.next();
    return true;
  }

  private void nextOwn() {
    ownEntry = own.hasNext() ? own.next() : null;
    if (ownEntry != null) {
      ownKey = ownEntry.getKey().toByteArray();
    }
  }

  @Override
  public void close() {
    stored.close();
  }
}
