package io.tidemark.mvcc.hash;

import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;

/**
 * Makes a {@link KvHash} piece by piece, from a snapshot, so that hashing a large store needs not
 * hold a thread or the disk for long.
 *
 * <p>One thread at a time. Blocks on the disk. Pins what it shows until it is closed.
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

  /** The caller must be a user of {@code snapshot}. */
  public static KvHashCursor open(
      SharedSnapshot snapshot, StoreReader reader, long revision, boolean withHistory) {
    if (!snapshot.retain()) {
      throw new IllegalStateException("the view is closed");
    }
    return new KvHashCursor(snapshot, reader, revision, withHistory);
  }

  /** Looks at so many rows at most; true when all have been looked at. */
  public boolean advance(int rows) {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    return hasher.advance(rows);
  }

  /** The digest, once {@link #advance} has said true. */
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
