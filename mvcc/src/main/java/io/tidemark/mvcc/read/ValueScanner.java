package io.tidemark.mvcc.read;

import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;
import org.jspecify.annotations.Nullable;

/**
 * Loads the values of a scan in key order. A value whose row directly follows the last one costs a
 * step of an iterator instead of a lookup. Not thread-safe.
 */
final class ValueScanner implements ValueReader, AutoCloseable {
  private final StoreReader reader;
  private final boolean descending;
  private @Nullable RowIterator copies;
  private @Nullable RowIterator events;

  // Whether each iterator is on the row that was read last.
  private boolean onCopy;
  private boolean onEvent;

  private @Nullable VersionedValue lastEvent;
  private boolean closed;

  ValueScanner(StoreReader reader, boolean descending) {
    this.reader = reader;
    this.descending = descending;
  }

  @Override
  public VersionedValue withValue(byte[] key, VersionedValue version) {
    RowIterator copy = findCopy(key, version);
    if (copy != null) {
      return version.withValue(UnsafeByteOperations.unsafeWrap(copy.value()));
    }
    RowIterator row = findEvent(version);
    return row == null
        ? reader.withValueOfEvent(version)
        : version.withValue(RevisionRow.value(row.value()));
  }

  @Override
  public boolean copy(byte[] key, VersionedValue version, byte[] into, int offset) {
    RowIterator row = findCopy(key, version);
    return row != null && row.value(into, offset, version.valueBytes()) == version.valueBytes();
  }

  /** Returns null if {@code values} has no copy of the version. */
  private @Nullable RowIterator findCopy(byte[] key, VersionedValue version) {
    if (!version.latest() || !version.isCopied()) {
      return null;
    }
    copies = open(copies, ColumnFamily.VALUES);
    onCopy = moveTo(copies, key, onCopy);
    return onCopy ? copies : null;
  }

  /** Keys that were written in order, as by a bulk load, have consecutive rows. */
  private @Nullable RowIterator findEvent(VersionedValue version) {
    VersionedValue last = lastEvent;
    lastEvent = version;
    if (last == null || !(descending ? follows(version, last) : follows(last, version))) {
      onEvent = false;
      return null;
    }
    events = open(events, ColumnFamily.EVENTS);
    onEvent = moveTo(events, version.revisionKey(), onEvent);
    return onEvent ? events : null;
  }

  private RowIterator open(@Nullable RowIterator opened, ColumnFamily family) {
    if (closed) { // a closed iterator would crash the process
      throw new IllegalStateException("a value is read after its cursor has been closed");
    }
    return opened == null ? reader.newLookupIterator(family) : opened;
  }

  private static boolean follows(VersionedValue first, VersionedValue second) {
    return second.sub() == 0
        ? second.modRevision() == first.modRevision() + 1
        : second.modRevision() == first.modRevision() && second.sub() == first.sub() + 1;
  }

  private boolean moveTo(RowIterator rows, byte[] key, boolean mayStep) {
    if (mayStep && descending) {
      rows.prev();
    } else if (mayStep) {
      rows.next();
    }
    if (mayStep && rows.isAt(key)) {
      return true;
    }
    if (descending) {
      rows.seekForPrev(key);
    } else {
      rows.seek(key);
    }
    return rows.isAt(key);
  }

  @Override
  public void close() {
    closed = true;
    if (copies != null) {
      copies.close();
    }
    if (events != null) {
      events.close();
    }
  }
}
