package io.tidemark.mvcc.schema;

import java.nio.charset.StandardCharsets;

/** The column families. Their content is described in docs/format.md. */
public enum ColumnFamily {
  /** RocksDB's own default family, so that a checkpoint's position is readable on its own. */
  META("default"),
  /** Key to its newest record. */
  CUR("cur"),
  /** Escaped key and inverted revision to a superseded record. */
  HIST("hist"),
  /** Revision and sub-revision to what happened. */
  REV("rev"),
  /** The keys that exist: small rows for counting. */
  LIVE("live"),
  /** Revision and key of what is kept although {@code rev} has forgotten it, or is about to. */
  SETTLED("settled"),
  /** The system tables. */
  SYS("sys"),
  /** Numbers of keys, by ranges of keys and by ranges of revisions. */
  COUNT("count");

  private final String familyName;

  ColumnFamily(String familyName) {
    this.familyName = familyName;
  }

  public byte[] nameBytes() {
    return familyName.getBytes(StandardCharsets.US_ASCII);
  }
}
