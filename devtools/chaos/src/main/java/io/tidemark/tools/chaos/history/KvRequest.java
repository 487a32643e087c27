package io.tidemark.tools.chaos.history;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The request of one operation. Values are unique within a history, so that a put event identifies
 * the operation that caused it.
 */
public sealed interface KvRequest {
  /** Returns the first key that the request refers to. */
  String key();

  /** Returns whether the request reads or writes the given key. */
  default boolean touches(String other) {
    return key().equals(other);
  }

  /** Returns the values that the request writes if it takes effect, by key. */
  default Map<String, String> puts() {
    return Map.of();
  }

  /** A put of one key, with {@code prev_kv}. */
  record Put(String key, String value) implements KvRequest {
    @Override
    public Map<String, String> puts() {
      return Map.of(key, value);
    }
  }

  /** A delete of one key, with {@code prev_kv}. */
  record Delete(String key) implements KvRequest {}

  /**
   * A transaction. If all comparisons hold it writes, with {@code prev_kv}; otherwise it reads the
   * compared keys.
   *
   * @param expectedModRevisions the mod revision that each compared key must have; 0 if it must not
   *     exist
   * @param puts at least one, so that the events identify the transaction
   * @param deletes disjoint from each other and from {@code puts}
   */
  record Txn(
      Map<String, Long> expectedModRevisions,
      Map<String, String> puts,
      List<StringKeyRange> deletes)
      implements KvRequest {
    public Txn {
      if (puts.isEmpty()) {
        throw new IllegalArgumentException(
            "a transaction in a history must contain at least one put");
      }
      expectedModRevisions = Collections.unmodifiableMap(new TreeMap<>(expectedModRevisions));
      puts = Collections.unmodifiableMap(new TreeMap<>(puts));
      deletes = List.copyOf(deletes);
    }

    /** Returns a compare-and-swap on one key. */
    public static Txn compareAndSwap(String key, long expectedModRevision, String value) {
      return new Txn(Map.of(key, expectedModRevision), Map.of(key, value), List.of());
    }

    @Override
    public String key() {
      return puts.keySet().iterator().next();
    }

    @Override
    public boolean touches(String other) {
      return expectedModRevisions.containsKey(other)
          || puts.containsKey(other)
          || deletes.stream().anyMatch(range -> range.contains(other));
    }
  }

  /**
   * A range request.
   *
   * @param limit the maximum number of key-value pairs to return; 0 for no limit
   * @param revision the revision to read at; 0 for the current one
   * @param serializable whether the read is serializable instead of linearizable
   */
  record Read(StringKeyRange range, int limit, long revision, boolean serializable)
      implements KvRequest {
    /** Creates a read of one key at the current revision. */
    public Read(String key, boolean serializable) {
      this(StringKeyRange.of(key), 0, 0, serializable);
    }

    @Override
    public String key() {
      return range.key();
    }

    @Override
    public boolean touches(String other) {
      return range.contains(other);
    }
  }
}
