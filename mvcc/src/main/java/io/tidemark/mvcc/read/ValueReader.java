package io.tidemark.mvcc.read;

import io.tidemark.mvcc.schema.VersionedValue;

/** Loads the values that the rows of {@code keys} and {@code history} leave out. Blocks. */
public interface ValueReader {
  /** Returns a version with its value. */
  VersionedValue withValue(byte[] key, VersionedValue version);

  /** Copies a value without a buffer in between, or returns false if that is not possible. */
  default boolean copy(byte[] key, VersionedValue version, byte[] into, int offset) {
    return false;
  }
}
