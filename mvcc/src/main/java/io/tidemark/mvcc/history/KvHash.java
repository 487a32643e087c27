package io.tidemark.mvcc.history;

/**
 * The hash of the store's logical content at {@code revision}, as returned by {@code HashKV}. It is
 * equal on all members with the same {@code revision} and {@code compactRevision}, regardless of
 * the layout of their files.
 *
 * @param compactRevision -1 if the store was never compacted
 * @param appliedIndex the applied index of the hashed view; not part of the hash
 */
public record KvHash(long revision, long compactRevision, long appliedIndex, int hash) {
  /**
   * The version of the hash algorithm. It must change whenever the same content would hash
   * differently; hashes of different versions are not compared.
   */
  public static final long VERSION = 2;
}
