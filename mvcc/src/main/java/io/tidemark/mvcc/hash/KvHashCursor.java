package io.tidemark.mvcc.hash;

import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;

/**
 * Computes a {@link KvHash} incrementally from a snapshot, so that hashing a large store does not
 * occupy a thread or the disk for long.
 *
 * <p>Not thread-safe. Blocks on disk I/O. Pins the snapshot until it is closed.
 */
public final class KvHashCursor implements AutoCloseable {
  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final long revision;
  private final KvHasher hasher;
  private boolean closed;

  private KvHashCursor(
      SharedSnapshot snapshot, StoreReader reader, long revision, boolean withHistory) {
    this.snapshot = snapshot;
    this.reader = reader;
    this.revision = revision;
    this.hasher = new KvHasher(reader, revision, withHistory);
  }

  /** Opens a cursor. The caller must hold a reference to {@code snapshot}. */
  public static KvHashCursor open(
      SharedSnapshot snapshot, StoreReader reader, long revision, boolean withHistory) {
    if (!snapshot.retain()) {
      throw new IllegalStateException("the view is closed");
    }
    return new KvHashCursor(snapshot, reader, revision, withHistory);
  }

  /** Hashes at most {@code rows} more rows and returns whether the hash is complete. */
  public boolean advance(int rows) {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    return hasher.advance(rows);
  }

  /** Returns the hash. Valid only after {@link #advance} has returned true. */
  public KvHash result() {
    return new KvHash(
        revision,
        reader.state().compactRevision(),
        reader.state().applied().index(),
        hasher.value());
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      hasher.close();
      snapshot.release();
    }
  }
}
