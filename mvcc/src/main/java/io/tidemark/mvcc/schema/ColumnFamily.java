package io.tidemark.mvcc.schema;

import java.nio.charset.StandardCharsets;

/** The column families. Their content is described in docs/internals/format.md. */
public enum ColumnFamily {
  /**
   * Store metadata. It is RocksDB's default column family, so that a checkpoint's applied position
   * can be read without opening the others.
   */
  META("default"),
  /** Maps each key to its latest version. */
  LATEST("latest"),
  /**
   * Maps a user key and mod revision to a version that was since overwritten or deleted; a key's
   * versions sort newest first.
   */
  HISTORY("history"),
  /** Maps a revision and sub-revision to a put or tombstone. */
  EVENTS("events"),
  /** The existing keys without their values, for fast counting. */
  KEYS("keys"),
  /**
   * Lists the old versions that are still visible at the compact revision, by revision and key, so
   * that a backup finds them after compaction has deleted their {@code events} rows.
   */
  RETAINED("retained"),
  /** The system tables. */
  SYSTEM("system"),
  /** The count index: key counts by key range, and their changes by revision interval. */
  COUNT("count"),
  /**
   * Maps a revision and sub-revision to a {@linkplain VersionedValue#separated() separated} value.
   */
  VALUES("values");

  private final String familyName;

  ColumnFamily(String familyName) {
    this.familyName = familyName;
  }

  public byte[] nameBytes() {
    return familyName.getBytes(StandardCharsets.US_ASCII);
  }
}
