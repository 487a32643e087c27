package io.tidemark.jetcd.cache;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KeyValue;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** An immutable map whose updated copy shares the unchanged shards, so that snapshots are cheap. */
final class ShardedMap extends AbstractMap<ByteSequence, KeyValue> {
  private static final int SHARD_BITS = 8;
  static final ShardedMap EMPTY = new ShardedMap(Collections.nCopies(1 << SHARD_BITS, Map.of()));

  private final List<Map<ByteSequence, KeyValue>> shards;

  private ShardedMap(List<Map<ByteSequence, KeyValue>> shards) {
    this.shards = shards;
  }

  /** Returns a copy with the changes, in which an empty value deletes the key. */
  ShardedMap with(Map<ByteSequence, Optional<KeyValue>> changes) {
    List<Map<ByteSequence, KeyValue>> next = new ArrayList<>(shards);
    BitSet copied = new BitSet();
    changes.forEach((key, value) -> {
      int index = shardOf(key);
      if (!copied.get(index)) {
        copied.set(index);
        next.set(index, new HashMap<>(shards.get(index)));
      }
      Map<ByteSequence, KeyValue> shard = next.get(index);
      value.ifPresentOrElse(kv -> shard.put(key, kv), () -> shard.remove(key));
    });
    return new ShardedMap(next);
  }

  /** Fibonacci hashing, which leaves the low bits of the hash code to the shard's own table. */
  private static int shardOf(Object key) {
    return (key.hashCode() * 0x9E3779B9) >>> (Integer.SIZE - SHARD_BITS);
  }

  @Override
  public @Nullable KeyValue get(@Nullable Object key) {
    return key == null ? null : shards.get(shardOf(key)).get(key);
  }

  @Override
  public boolean containsKey(@Nullable Object key) {
    return get(key) != null;
  }

  @Override
  public Set<Map.Entry<ByteSequence, KeyValue>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public Iterator<Map.Entry<ByteSequence, KeyValue>> iterator() {
        return shards.stream()
            .flatMap(shard -> Collections.unmodifiableMap(shard).entrySet().stream())
            .iterator();
      }

      @Override
      public int size() {
        return shards.stream().mapToInt(Map::size).sum();
      }
    };
  }
}
