package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.count.CountKeyCodec;
import io.tidemark.mvcc.count.CountSpan;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Verifies the stored bucket and group counts against the actual keys. */
final class CountIndexChecker {
  private final NavigableSet<ByteString> keys = sortedSet();
  private final NavigableMap<ByteString, byte[]> buckets = sortedMap();
  private final NavigableMap<ByteString, byte[]> groups = sortedMap();

  private CountIndexChecker(MvccStore store) {
    StoreInspector.forEachRow(
        store, ColumnFamily.KEYS, (key, value) -> keys.add(ByteString.copyFrom(key)));
    StoreInspector.forEachRow(
        store,
        ColumnFamily.COUNT,
        (key, value) -> {
          if (key[0] == CountKeyCodec.BUCKET) {
            buckets.put(ByteString.copyFrom(CountKeyCodec.spanStart(key)), value);
          } else if (key[0] == CountKeyCodec.GROUP) {
            groups.put(ByteString.copyFrom(CountKeyCodec.spanStart(key)), value);
          }
        });
  }

  /** Verifies the count index and returns the number of buckets. */
  static int check(MvccStore store) {
    CountIndexChecker checker = new CountIndexChecker(store);
    checker.checkSpans(checker.buckets);
    checker.checkSpans(checker.groups);
    int maxKeys = store.backend().countIndexConfig().maxKeysPerBucket();
    checker.buckets.values().forEach(row -> assertTrue(CountSpan.decodeKeyCount(row) <= maxKeys));
    assertTrue(checker.buckets.keySet().containsAll(checker.groups.keySet()));
    checker.groups.forEach((start, row) ->
        assertEquals(
            span(checker.groups, start, checker.buckets.navigableKeySet()).size(),
            CountSpan.decodeBucketCount(row)));
    return checker.buckets.size();
  }

  private void checkSpans(NavigableMap<ByteString, byte[]> spans) {
    if (spans.isEmpty()) {
      assertTrue(keys.isEmpty());
      return;
    }
    assertEquals(ByteString.EMPTY, spans.firstKey());
    for (Map.Entry<ByteString, byte[]> entry : spans.entrySet()) {
      int expected = span(spans, entry.getKey(), keys).size();
      assertEquals(
          expected, CountSpan.decodeKeyCount(entry.getValue()), () -> "from " + entry.getKey());
    }
  }

  private static NavigableSet<ByteString> span(
      NavigableMap<ByteString, byte[]> spans,
      ByteString start,
      NavigableSet<ByteString> candidates) {
    ByteString end = spans.higherKey(start);
    return end == null
        ? candidates.tailSet(start, true)
        : candidates.subSet(start, true, end, false);
  }

  private static NavigableSet<ByteString> sortedSet() {
    return new TreeSet<>(ByteString.unsignedLexicographicalComparator());
  }

  private static NavigableMap<ByteString, byte[]> sortedMap() {
    return new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  }
}
