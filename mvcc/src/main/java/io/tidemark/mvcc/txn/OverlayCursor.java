package io.tidemark.mvcc.txn;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.WorkUnits;
import io.tidemark.mvcc.read.KeyValueCursor;
import io.tidemark.mvcc.read.WorkMeter;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges a transaction's uncommitted versions with the latest committed ones; the uncommitted
 * versions take precedence. Confined to the apply thread.
 */
final class OverlayCursor extends KeyValueCursor {
  private final KeyValueCursor stored;
  private final NavigableMap<ByteString, VersionChain> writes;
  private final long revision;
  private final WorkMeter meter;
  private Map.@Nullable Entry<ByteString, VersionChain> writeEntry;
  private byte[] writeKey = {};
  private boolean hasStored;
  private boolean started;

  /** Creates a cursor. The caller may write the current key while iterating. */
  OverlayCursor(
      KeyValueCursor stored,
      NavigableMap<ByteString, VersionChain> writes,
      long revision,
      WorkMeter meter) {
    this.meter = meter;
    this.stored = stored;
    this.writes = writes;
    this.revision = revision;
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
      VersionedValue visible = write.getValue().visibleAt(revision);
      meter.add(
          WorkUnits.UNCOMMITTED_KEY,
          (long) writeKey.length + (visible == null ? 0 : visible.valueBytes()));
      nextWrite();
      if (isStored && visible == write.getValue().base()) {
        // Return the stored row, because the transaction's copy of this version may lack the value.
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
    writeEntry = writeEntry == null ? writes.firstEntry() : writes.higherEntry(writeEntry.getKey());
    if (writeEntry != null) {
      writeKey = writeEntry.getKey().toByteArray();
    }
  }

  @Override
  public void close() {
    stored.close();
  }
}
