package io.tidemark.mvcc.history;

import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.read.KeyValueCursor;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.BigEndian;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Hashes the store's logical content at a revision: the versions that are visible at it, which
 * compaction does not affect, and optionally the records that a backup would have up to it.
 *
 * <p>Works incrementally, so that hashing a large store does not occupy a thread or the disk for
 * long. Not thread-safe. Blocks on disk I/O. Pins the snapshot until it is closed.
 *
 * <p>Compare etcd's {@code unsafeHashByRev}.
 */
public final class KvHashCursor implements AutoCloseable {
  private static final byte VERSION_ROW = 1;
  private static final byte PUT_ROW = 2;
  private static final byte TOMBSTONE_ROW = 3;

  /** The hash of an empty store, the same as etcd's. Tools treat 0 as a missing hash. */
  private static final int EMPTY_HASH = 1_084_519_789;

  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final long revision;
  private final CRC32C crc = new CRC32C();
  private final byte[] header = new byte[1 + Long.BYTES * 4 + Integer.BYTES * 2];

  /** Null once all visible keys are hashed. */
  private @Nullable KeyValueCursor visible;

  private final @Nullable BackupCursor records;
  private long sum;
  private boolean done;
  private boolean closed;

  /** Opens a cursor. The caller must hold a reference to {@code snapshot}. */
  public KvHashCursor(SharedSnapshot snapshot, long revision, boolean withHistory) {
    this.snapshot = snapshot.share();
    this.reader = snapshot.reader();
    this.revision = revision;
    this.visible = reader.withoutCaching().at(revision).cursor(KeyRange.ALL, false);
    this.records = withHistory ? new BackupCursor(snapshot, reader, 0, 0, () -> {}) : null;
  }

  /** Hashes at most {@code rows} more rows and returns whether the hash is complete. */
  public boolean advance(int rows) {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    for (int remaining = rows; remaining > 0 && !done; remaining--) {
      if (visible != null && visible.next()) {
        VersionedValue version = visible.withValue();
        add(
            VERSION_ROW,
            version.sub(),
            version.toKeyValue(UnsafeByteOperations.unsafeWrap(visible.key)));
        continue;
      }
      closeVisible();
      StoredRecord record = records == null ? null : records.next();
      if (record == null || record.main() > revision) {
        done = true;
      } else {
        add(record.tombstone() ? TOMBSTONE_ROW : PUT_ROW, record.sub(), record.kv());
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

  private void closeVisible() {
    if (visible != null) {
      visible.close();
      visible = null;
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      closeVisible();
      if (records != null) {
        records.close();
      }
      snapshot.release();
    }
  }

  private void add(byte kind, int sub, KeyValue kv) {
    header[0] = kind;
    BigEndian.putLong(header, 1, kv.getModRevision());
    BigEndian.putLong(header, 9, kv.getCreateRevision());
    BigEndian.putLong(header, 17, kv.getVersion());
    BigEndian.putLong(header, 25, kv.getLease());
    BigEndian.putInt(header, 33, sub);
    BigEndian.putInt(header, 37, kv.getKey().size());
    crc.reset();
    crc.update(header);
    crc.update(kv.getKey().asReadOnlyByteBuffer());
    crc.update(kv.getValue().asReadOnlyByteBuffer());
    sum += mix(crc.getValue() | (long) kv.getValue().size() << 32);
  }

  /** Applies the SplitMix64 finalizer, so that row hashes do not cancel out in the sum. */
  private static long mix(long value) {
    long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }
}
