package io.tidemark.mvcc.model;

/** The cost of reads, in units of one small scanned key. A change needs a new feature level. */
public final class WorkUnits {
  /** The cost of opening an iterator. */
  public static final int ITERATOR = 16;

  /** The cost of a seek, or of looking up one key. */
  public static final int SEEK = 8;

  /** The cost of merging one uncommitted write into a scan. */
  public static final int UNCOMMITTED_KEY = 3;

  private static final int BYTES_PER_UNIT = 1024;

  private WorkUnits() {}

  /** Returns the cost of reading keys and values of this size, besides that of finding them. */
  public static long ofBytes(long bytes) {
    return bytes / BYTES_PER_UNIT;
  }
}
