package io.tidemark.tools.chaos.history;

/**
 * A key range as in etcd's API. Histories use ASCII keys, so string order equals byte order.
 *
 * @param key the first key
 * @param end the exclusive end; empty for {@code key} alone
 */
public record StringKeyRange(String key, String end) {
  /** Returns the range that contains only {@code key}. */
  public static StringKeyRange of(String key) {
    return new StringKeyRange(key, "");
  }

  /** Returns whether the range contains a key. */
  public boolean contains(String other) {
    return end.isEmpty()
        ? key.equals(other)
        : key.compareTo(other) <= 0 && other.compareTo(end) < 0;
  }
}
