package io.tidemark.mvcc.model;

/** The system tables, which are stored with the user keys and written in the same write batch. */
public enum SystemTable {
  MEMBER(1),
  LEASE(2),
  AUTH(3),
  ALARM(4),
  META(5),
  /** One row per key attached to a lease. */
  LEASE_KEY(6),
  /** The outcomes of recently applied proposal batches, for deduplication. */
  BATCH(7),
  /** The IDs of removed members, kept permanently. */
  REMOVED_MEMBER(8),
  /**
   * The time and user of revisions. A row's key is the last revision that it describes (8 bytes,
   * big-endian), and physical compaction deletes the rows below the compact revision.
   */
  REVISION(10),
  /** The limits and the usage of each prefix that has a quota. */
  QUOTA(11);

  private final byte code;

  SystemTable(int code) {
    this.code = (byte) code;
  }

  /** Returns the first byte of the table's keys on disk. It must never change. */
  public byte code() {
    return code;
  }
}
