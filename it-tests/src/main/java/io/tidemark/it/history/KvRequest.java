package io.tidemark.it.history;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The request of one operation. Values are unique within a history, so that a put event identifies
 * the operation that caused it.
 */
public sealed interface KvRequest {
  /** The first key that the request names. */
  String key();

  /** Whether the request reads or writes a key. */
  default boolean touches(String other) {
    return key().equals(other);
  }

  /** The values that the request writes if it takes effect, by key. */
  default Map<String, String> puts() {
    return Map.of();
  }

  <R> R on(Visitor<R> cases);

  /** Sets a key, with {@code prev_kv}. */
  record Put(String key, String value) implements KvRequest {
    @Override
    public Map<String, String> puts() {
      return Map.of(key, value);
    }

    @Override
    public <R> R on(Visitor<R> cases) {
      return cases.put(this);
    }
  }

  /** Deletes a key, with {@code prev_kv}. */
  record Delete(String key) implements KvRequest {
    @Override
    public <R> R on(Visitor<R> cases) {
      return cases.delete(this);
    }
  }

  /**
   * A transaction. If all comparisons hold it writes, with {@code prev_kv}; otherwise it reads the
   * compared keys.
   *
   * @param expectedMods the mod revision that each compared key must have; 0 if it must not exist
   * @param puts at least one, so that the events identify the transaction
   * @param deletes disjoint from each other and from {@code puts}
   */
  record Txn(Map<String, Long> expectedMods, Map<String, String> puts, List<StringKeyRange> deletes)
      implements KvRequest {
    public Txn {
      if (puts.isEmpty()) {
        throw new IllegalArgumentException("a transaction of a history needs at least one put");
      }
      expectedMods = Collections.unmodifiableMap(new TreeMap<>(expectedMods));
      puts = Collections.unmodifiableMap(new TreeMap<>(puts));
      deletes = List.copyOf(deletes);
    }

    /** Compare-and-swap of one key. */
    public static Txn swap(String key, long expectedMod, String value) {
      return new Txn(Map.of(key, expectedMod), Map.of(key, value), List.of());
    }

    @Override
    public String key() {
      return puts.keySet().iterator().next();
    }

    @Override
    public boolean touches(String other) {
      return expectedMods.containsKey(other)
          || puts.containsKey(other)
          || deletes.stream().anyMatch(range -> range.contains(other));
    }

    @Override
    public <R> R on(Visitor<R> cases) {
      return cases.txn(this);
    }
  }

  /**
   * A range request.
   *
   * @param limit the most key-value pairs to return; 0 for all
   * @param revision the revision to read at; 0 for the current one
   * @param local whether the read is serializable instead of linearizable
   */
  record Read(StringKeyRange range, int limit, long revision, boolean local) implements KvRequest {
    /** Reads one key at the current revision. */
    public Read(String key, boolean local) {
      this(StringKeyRange.of(key), 0, 0, local);
    }

    @Override
    public String key() {
      return range.key();
    }

    @Override
    public boolean touches(String other) {
      return range.contains(other);
    }

    @Override
    public <R> R on(Visitor<R> cases) {
      return cases.read(this);
    }
  }

  /** One method per kind of action. */
  interface Visitor<R> {
    R put(Put put);

    R delete(Delete delete);

    R txn(Txn txn);

    R read(Read read);
  }
}
