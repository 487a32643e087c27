package io.tidemark.mvcc.read;

import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.StoreState;
import java.util.concurrent.atomic.AtomicInteger;
import org.rocksdb.ReadOptions;
import org.rocksdb.Snapshot;

/**
 * A RocksDB snapshot with the state that was written with it, shared by all views and cursors of
 * that state and released with the last of them. Any thread.
 */
public final class SharedSnapshot {
  private final RocksDbBackend backend;
  private final Snapshot snapshot;
  private final ReadOptions options;
  private final StoreReader reader;
  private final AtomicInteger refCount = new AtomicInteger(1);

  private SharedSnapshot(
      RocksDbBackend backend, Snapshot snapshot, ReadOptions options, StoreState state) {
    this.backend = backend;
    this.snapshot = snapshot;
    this.options = options;
    this.reader = new StoreReader(backend, snapshot, options, state);
  }

  /** Takes a snapshot; the caller is its first user and the engine must be open. */
  public static SharedSnapshot create(RocksDbBackend backend) {
    if (!backend.retain()) {
      throw new IllegalStateException("the store is closed");
    }
    Snapshot snapshot = backend.takeSnapshot();
    ReadOptions options = new ReadOptions().setSnapshot(snapshot);
    try {
      byte[] row = backend.get(ColumnFamily.META, StoreState.key(), options);
      StoreState state = row == null ? StoreState.INITIAL : StoreState.decode(row);
      return new SharedSnapshot(backend, snapshot, options, state);
    } catch (RuntimeException e) {
      free(backend, snapshot, options);
      throw e;
    }
  }

  private static void free(RocksDbBackend backend, Snapshot snapshot, ReadOptions options) {
    options.close();
    backend.releaseSnapshot(snapshot);
    snapshot.close();
    backend.release();
  }

  public StoreReader reader() {
    return reader;
  }

  /** Joins the users; false when the last one has left. */
  public boolean retain() {
    int current = refCount.get();
    while (current > 0) {
      if (refCount.compareAndSet(current, current + 1)) {
        return true;
      }
      current = refCount.get();
    }
    return false;
  }

  public void release() {
    if (refCount.decrementAndGet() == 0) {
      free(backend, snapshot, options);
    }
  }
}
