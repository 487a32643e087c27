package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.StoreState;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.ReadOptions;
import org.rocksdb.Snapshot;

/**
 * A reference-counted RocksDB snapshot and the {@link StoreState} stored in it. All views and
 * cursors of that state share it, and the last one releases it. Thread-safe.
 */
public final class SharedSnapshot {
  private final long sequence;
  private final StoreReader reader;
  private final Runnable free;
  private final AtomicInteger refCount = new AtomicInteger(1);

  private SharedSnapshot(long sequence, StoreReader reader, Runnable free) {
    this.sequence = sequence;
    this.reader = reader;
    this.free = free;
  }

  /** Takes a snapshot with one reference, which the caller owns. The backend must be open. */
  public static SharedSnapshot create(RocksDbBackend backend) {
    if (!backend.retain()) {
      throw new IllegalStateException("the store is closed");
    }
    Snapshot snapshot = backend.takeSnapshot();
    ReadOptions options = new ReadOptions().setSnapshot(snapshot);
    try {
      StoreState state =
          StoreState.decode(backend.get(ColumnFamily.META, StoreState.key(), options));
      return new SharedSnapshot(
          snapshot.getSequenceNumber(),
          new StoreReader(backend, snapshot, options, state),
          () -> free(backend, snapshot, options));
    } catch (RuntimeException e) {
      free(backend, snapshot, options);
      throw e;
    }
  }

  /** Returns the same snapshot with another compact revision, and with one reference. */
  public SharedSnapshot withCompactRevision(long revision) {
    StoreState now = reader.state();
    StoreState state =
        new StoreState(now.term(), now.index(), now.revision(), revision, now.writtenBytes());
    return new SharedSnapshot(
        sequence,
        new StoreReader(reader.backend(), reader.snapshot(), reader.options(), state),
        share()::release);
  }

  private static void free(RocksDbBackend backend, Snapshot snapshot, ReadOptions options) {
    options.close();
    backend.releaseSnapshot(snapshot);
    snapshot.close();
    backend.release();
  }

  /** Returns RocksDB's sequence number, which orders snapshots. */
  public long sequence() {
    return sequence;
  }

  public StoreReader reader() {
    return reader;
  }

  /** Acquires a reference, or returns false if the snapshot is already released. */
  public boolean retain() {
    return refCount.getAndUpdate(count -> count > 0 ? count + 1 : count) > 0;
  }

  /** Acquires a reference for a cursor, whose view holds one already, and returns this snapshot. */
  public SharedSnapshot share() {
    if (!retain()) {
      throw new IllegalStateException("the view is closed");
    }
    return this;
  }

  /** Releases a reference and returns true, unless it is the last, whose release may block. */
  public boolean releaseUnlessLast() {
    return refCount.getAndUpdate(count -> count > 1 ? count - 1 : count) > 1;
  }

  public void release() {
    if (refCount.decrementAndGet() == 0) {
      free.run();
    }
  }
}
