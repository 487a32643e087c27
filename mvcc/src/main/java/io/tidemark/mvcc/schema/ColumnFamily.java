package io.tidemark.mvcc.schema;

import java.nio.charset.StandardCharsets;

/** The column families. Their content is described in docs/format.md. */
public enum ColumnFamily {
  /**
   * Store metadata. It is RocksDB's default column family, so that a checkpoint's applied position
   * can be read without opening the others.
   */
  META("default"),
  /** Maps each key to its latest version. */
  LATEST("latest"),
  /** Maps an escaped key and inverted revision to a superseded version. */
  HISTORY("history"),
  /** Maps a revision and sub-revision to a put or tombstone. */
  EVENTS("events"),
  /** The existing keys without their values, for fast counting. */
  KEYS("keys"),
  /**
   * The revision and key of each version that survives compaction, whose {@code events} row is or
   * will be deleted.
   */
  RETAINED("retained"),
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
