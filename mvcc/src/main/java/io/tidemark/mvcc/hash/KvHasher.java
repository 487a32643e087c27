package io.tidemark.mvcc.hash;

import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.zip.CRC32C;

/**
 * Hashes what is logically there at a revision. With history, that is every version that the
 * compact revision or a later one can see, and everything that happened from the compact revision
 * on. Without history, it is the versions visible at the revision, which no compaction changes.
 *
 * <p>Each row contributes a hash of its own and the contributions are added up, so the result
 * doesn't depend on where a row lies: a version counts the same as the newest one and as a
 * superseded one.
 *
 * <p>One thread at a time.
 */
public final class KvHasher implements AutoCloseable {
  private static final byte VERSION_ROW = 1;
  private static final byte REV_ROW = 2;

  /** The hash of no rows, the same as etcd's. Tools take 0 for a missing hash. */
  private static final int EMPTY_HASH = 1_084_519_789;

  private enum Phase {
    NEWEST,
    SUPERSEDED,
    HISTORY,
    DONE
  }

  private final StoreReader reader;
  private final long revision;
  private final boolean withHistory;
  private final CRC32C crc = new CRC32C();
  private final byte[] header = new byte[1 + Long.BYTES * 4 + Integer.BYTES * 2];
  private Phase phase = Phase.NEWEST;
  private RowIterator iterator;
  private long sum;

  KvHasher(StoreReader reader, long revision, boolean withHistory) {
    this.reader = reader;
    this.revision = revision;
    this.withHistory = withHistory;
    this.iterator = openIterator(ColumnFamily.CUR, new byte[0]);
  }

  /** The whole hash at once. */
  public static int compute(StoreReader reader, long revision) {
    try (KvHasher hasher = new KvHasher(reader, revision, true)) {
      while (!hasher.advance(Integer.MAX_VALUE)) {
        // goes on
      }
      return hasher.value();
    }
  }

  /** Looks at so many rows at most; true when all have been looked at. */
  boolean advance(int rows) {
    for (int remaining = rows; remaining > 0 && phase != Phase.DONE; remaining--) {
      if (iterator.isValid() && hashCurrentRow()) {
        iterator.next();
      } else {
        nextPhase();
      }
    }
    return phase == Phase.DONE;
  }

  /** The hash, once {@link #advance} has come to the end. */
  int value() {
    if (phase != Phase.DONE) {
      throw new IllegalStateException("rows are left");
    }
    long folded = mix(sum);
    return sum == 0 ? EMPTY_HASH : (int) (folded ^ (folded >>> 32));
  }

  /** Adds the row that the scan stands on; false if no later one of this part counts. */
  private boolean hashCurrentRow() {
    return switch (phase) {
      case NEWEST -> addNewest();
      case SUPERSEDED -> addSuperseded();
      case HISTORY -> addHistory();
      case DONE -> false;
    };
  }

  private void nextPhase() {
    iterator.close();
    switch (phase) {
      case NEWEST -> {
        phase = Phase.SUPERSEDED;
        iterator = openIterator(ColumnFamily.HIST, new byte[0]);
      }
      case SUPERSEDED -> {
        phase = withHistory ? Phase.HISTORY : Phase.DONE;
        if (withHistory) {
          iterator =
              openIterator(ColumnFamily.REV, KeyCodec.revKey(Math.max(oldestRevision(), 0), 0));
        }
      }
      case HISTORY, DONE -> phase = Phase.DONE;
    }
  }

  private boolean addNewest() {
    VersionedValue version = VersionedValue.decodeCurRow(iterator.value());
    if (version.modRevision() <= revision) {
      add(VERSION_ROW, iterator.key(), version);
    }
    return true;
  }

  private boolean addSuperseded() {
    byte[] key = iterator.key();
    byte[] row = iterator.value();
    long main = KeyCodec.histRevision(key);
    if (main <= revision && VersionedValue.supersededAt(row) > oldestRevision()) {
      add(VERSION_ROW, KeyCodec.histUserKey(key), VersionedValue.decodeHistRow(main, row));
    }
    return true;
  }

  private boolean addHistory() {
    byte[] key = iterator.key();
    if (KeyCodec.mainRevision(key) > revision) {
      return false;
    }
    RevisionRow row = RevisionRow.decode(key, iterator.value());
    add(REV_ROW, row.key().toByteArray(), row.version());
    return true;
  }

  private long oldestRevision() {
    return withHistory ? reader.state().compactRevision() : revision;
  }

  private RowIterator openIterator(ColumnFamily family, byte[] from) {
    return reader.backend().newIterator(family, reader.snapshot(), from, null, false);
  }

  @Override
  public void close() {
    if (phase != Phase.DONE) {
      phase = Phase.DONE;
      iterator.close();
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
    crc.update(version.value().asReadOnlyByteBuffer());
    sum += mix(crc.getValue() | (long) version.value().size() << 32);
  }

  /** Spreads every input bit over the whole result, so that sums of rows don't cancel out. */
  private static long mix(long value) {
    long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }
}
