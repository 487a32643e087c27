package io.tidemark.mvcc.model;

/**
 * An operation that precedes a read in the same transaction.
 *
 * @param range the key that it put, or the range that it deleted
 * @param sub the sub-revision of the put, or {@link #DELETION}
 */
public record EarlierWrite(KeyRange range, int sub) {
  public static final int DELETION = -1;
}
