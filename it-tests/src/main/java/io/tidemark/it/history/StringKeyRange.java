package io.tidemark.it.history;

/**
 * Keys as etcd's API selects them. Histories use ASCII keys, so strings compare as their bytes do.
 *
 * @param key the first key
 * @param end the exclusive end; empty for {@code key} alone
 */
public record StringKeyRange(String key, String end) {
  /** The range of one key. */
  public static StringKeyRange of(String key) {
    return new StringKeyRange(key, "");
  }

  /** Whether the range includes a key. */
  public boolean contains(String other) {
    return end.isEmpty()
        ? key.equals(other)
        : key.compareTo(other) <= 0 && other.compareTo(end) < 0;
  }
}
