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
  private final RocksDbBackend engine;
  private final Snapshot snapshot;
  private final ReadOptions options;
  private final StoreReader reader;
  private final AtomicInteger users = new AtomicInteger(1);

  private SharedSnapshot(
      RocksDbBackend engine, Snapshot snapshot, ReadOptions options, StoreState state) {
    this.engine = engine;
    this.snapshot = snapshot;
    this.options = options;
    this.reader = new StoreReader(engine, snapshot, options, state);
  }

  /** Takes a snapshot; the caller is its first user and the engine must be open. */
  public static SharedSnapshot take(RocksDbBackend engine) {
    if (!engine.retain()) {
      throw new IllegalStateException("the store is closed");
    }
    Snapshot snapshot = engine.takeSnapshot();
    ReadOptions options = new ReadOptions().setSnapshot(snapshot);
    try {
      byte[] row = engine.get(ColumnFamily.META, StoreState.key(), options);
      StoreState state = row == null ? StoreState.INITIAL : StoreState.decode(row);
      return new SharedSnapshot(engine, snapshot, options, state);
    } catch (RuntimeException e) {
      free(engine, snapshot, options);
      throw e;
    }
  }

  private static void free(RocksDbBackend engine, Snapshot snapshot, ReadOptions options) {
    options.close();
    engine.releaseSnapshot(snapshot);
    snapshot.close();
    engine.release();
  }

  public StoreReader reader() {
    return reader;
  }

  /** Joins the users; false when the last one has left. */
  public boolean retain() {
    int seen = users.get();
    while (seen > 0) {
      if (users.compareAndSet(seen, seen + 1)) {
        return true;
      }
      seen = users.get();
    }
    return false;
  }

  public void release() {
    if (users.decrementAndGet() == 0) {
      free(engine, snapshot, options);
    }
  }
}
