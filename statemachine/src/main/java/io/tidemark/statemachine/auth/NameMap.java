package io.tidemark.statemachine.auth;

import com.google.common.hash.Hashing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map from names, whose versions share most of their memory: a change copies one
 * bucket. A call that holds an earlier {@link AuthState} therefore retains little.
 */
final class NameMap<V> {
  private static final int BUCKETS = 256;

  private final List<SortedMap<String, V>> buckets;

  private NameMap(List<SortedMap<String, V>> buckets) {
    this.buckets = buckets;
  }

  static <V> NameMap<V> copyOf(Map<String, V> entries) {
    List<SortedMap<String, V>> buckets =
        Stream.<SortedMap<String, V>>generate(TreeMap::new).limit(BUCKETS).toList();
    entries.forEach((name, value) -> buckets.get(bucketOf(name)).put(name, value));
    return new NameMap<>(buckets);
  }

  @Nullable V get(String name) {
    return buckets.get(bucketOf(name)).get(name);
  }

  /** Returns the names in unspecified order. */
  Stream<String> names() {
    return buckets.stream().flatMap(bucket -> bucket.keySet().stream());
  }

  /** Returns a map in which the name has this value, or is absent if the value is null. */
  NameMap<V> with(String name, @Nullable V value) {
    SortedMap<String, V> bucket = new TreeMap<>(buckets.get(bucketOf(name)));
    if (value == null) {
      bucket.remove(name);
    } else {
      bucket.put(name, value);
    }
    List<SortedMap<String, V>> changed = new ArrayList<>(buckets);
    changed.set(bucketOf(name), bucket);
    return new NameMap<>(changed);
  }

  private static int bucketOf(String name) {
    // Names that are chosen to share a bucket cost only what a single sorted map would.
    return Math.floorMod(Hashing.murmur3_32_fixed().hashUnencodedChars(name).asInt(), BUCKETS);
  }
}
