package io.tidemark.mvcc.history;

import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.read.ValueScanner;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.zip.CRC32C;

/**
 * Hashes the store's logical content at a revision. With history, the hash covers every version
 * visible at or after the compact revision and every change from the compact revision on. Without
 * history, it covers only the versions visible at the revision, which compaction does not affect.
 *
 * <p>Rows are hashed individually and the hashes are summed, so the result does not depend on
 * whether a version is stored in {@code latest} or in {@code history}.
 *
 * <p>Works incrementally, so that hashing a large store does not occupy a thread or the disk for
 * long. Not thread-safe. Blocks on disk I/O. Pins the snapshot until it is closed.
 *
 * <p>Compare etcd's {@code unsafeHashByRev}.
 */
public final class KvHashCursor implements AutoCloseable {
  private static final byte VERSION_ROW = 1;
  private static final byte EVENT_ROW = 2;

  /** The hash of an empty store, the same as etcd's. Tools treat 0 as a missing hash. */
  private static final int EMPTY_HASH = 1_084_519_789;

  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final ValueScanner values;
  private final long revision;
  private final boolean withHistory;
  private final CRC32C crc = new CRC32C();
  private final byte[] header = new byte[1 + Long.BYTES * 4 + Integer.BYTES * 2];

  /** The column family being hashed: {@code latest}, then {@code history}, then {@code events}. */
  private ColumnFamily family = ColumnFamily.LATEST;

  private RowIterator iterator;
  private long sum;
  private boolean done;
  private boolean closed;

  /** Opens a cursor. The caller must hold a reference to {@code snapshot}. */
  public KvHashCursor(SharedSnapshot snapshot, long revision, boolean withHistory) {
    this.snapshot = snapshot.share();
    this.reader = snapshot.reader();
    this.values = new ValueScanner(reader);
    this.revision = revision;
    this.withHistory = withHistory;
    this.iterator = reader.newIterator(family, new byte[0], null, false);
  }

  /** Hashes at most {@code rows} more rows and returns whether the hash is complete. */
  public boolean advance(int rows) {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    for (int remaining = rows; remaining > 0 && !done; remaining--) {
      if (iterator.isValid() && hashCurrentRow()) {
        iterator.next();
      } else {
        nextFamily();
      }
    }
    return done;
  }

  /** Returns the hash. Valid only after {@link #advance} has returned true. */
  public KvHash result() {
    if (!done) {
      throw new IllegalStateException("the hash is not complete");
    }
    long folded = mix(sum);
    int hash = sum == 0 ? EMPTY_HASH : (int) (folded ^ (folded >>> 32));
    return new KvHash(revision, reader.state().compactRevision(), reader.state().index(), hash);
  }

  /**
   * Hashes the iterator's current row, or returns false if it and all later rows of this column
   * family are above the revision being hashed.
   */
  private boolean hashCurrentRow() {
    return switch (family) {
      case LATEST -> addNewest();
      case HISTORY -> addSuperseded();
      default -> addEvent();
    };
  }

  private void nextFamily() {
    iterator.close();
    values.close();
    if (family == ColumnFamily.LATEST) {
      open(ColumnFamily.HISTORY, new byte[0]);
    } else if (family == ColumnFamily.HISTORY && withHistory) {
      open(ColumnFamily.EVENTS, KeyCodec.eventKey(Math.max(oldestRevision(), 0), 0));
    } else {
      done = true;
    }
  }

  private boolean addNewest() {
    VersionedValue version = VersionedValue.decodeLatestRow(iterator.value());
    if (version.modRevision() <= revision) {
      add(VERSION_ROW, iterator.key(), version);
    }
    return true;
  }

  private boolean addSuperseded() {
    byte[] key = iterator.key();
    byte[] row = iterator.value();
    long main = KeyCodec.historyRevision(key);
    long supersededAt = VersionedValue.supersededAt(row);
    // A row that was written ahead of its entry repeats a version that is still in latest.
    if (main <= revision
        && supersededAt > oldestRevision()
        && supersededAt <= reader.state().revision()) {
      add(VERSION_ROW, KeyCodec.historyUserKey(key), VersionedValue.decodeHistoryRow(main, row));
    }
    return true;
  }

  private boolean addEvent() {
    byte[] key = iterator.key();
    if (KeyCodec.mainRevision(key) > revision) {
      return false;
    }
    RevisionRow row = RevisionRow.decode(key, iterator.value());
    add(EVENT_ROW, row.key().toByteArray(), row.version());
    return true;
  }

  private long oldestRevision() {
    return withHistory ? reader.state().compactRevision() : revision;
  }

  private void open(ColumnFamily next, byte[] from) {
    family = next;
    iterator = reader.newIterator(next, from, null, false);
  }

  @Override
  public void close() {
    if (!done) {
      done = true;
      iterator.close();
      values.close();
    }
    if (!closed) {
      closed = true;
      snapshot.release();
    }
  }

  private void add(byte kind, byte[] key, VersionedValue version) {
    header[0] = (byte) (version.tombstone() ? kind | 0x80 : kind);
    BigEndian.putLong(header, 1, version.modRevision());
    BigEndian.putLong(header, 9, version.createRevision());
    BigEndian.putLong(header, 17, version.version());
    BigEndian.putLong(header, 25, version.lease());
    BigEndian.putInt(header, 33, version.sub());
    BigEndian.putInt(header, 37, key.length);
    crc.reset();
    crc.update(header);
    crc.update(key);
    crc.update(values.withValue(version).value().asReadOnlyByteBuffer());
    sum += mix(crc.getValue() | (long) version.valueBytes() << 32);
  }

  /** Applies the SplitMix64 finalizer, so that row hashes do not cancel out in the sum. */
  private static long mix(long value) {
    long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }
}
