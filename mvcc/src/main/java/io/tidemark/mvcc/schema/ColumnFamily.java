package io.tidemark.mvcc.schema;

import java.nio.charset.StandardCharsets;

/** The column families. Their content is described in docs/internals/format.md. */
public enum ColumnFamily {
  /**
   * Store metadata. It is RocksDB's default column family, so that a checkpoint's applied position
   * can be read without opening the others.
   */
  META("default"),
  /** Maps each existing key to its latest version, with its value only if that is small. */
  KEYS("keys"),
  /**
   * Maps a user key and mod revision to a version that was since overwritten or deleted; a key's
   * versions sort newest first.
   */
  HISTORY("history"),
  /** Maps a revision and sub-revision to a put with its value, or to a tombstone. */
  EVENTS("events"),
  /**
   * Maps a key to a {@linkplain VersionedValue#isCopied copy} of its latest value. A reader that
   * finds no row reads {@link #EVENTS}.
   */
  VALUES("values"),
  /** The system tables. */
  SYSTEM("system"),
  /** The count index: key counts by key range, and their changes by revision interval. */
  COUNT("count");

  private final String familyName;

  ColumnFamily(String familyName) {
    this.familyName = familyName;
  }

  public byte[] nameBytes() {
    return familyName.getBytes(StandardCharsets.US_ASCII);
  }
}
