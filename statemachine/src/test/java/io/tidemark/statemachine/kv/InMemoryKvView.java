package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A map-backed view at revision 9 with compact revision 4. */
final class InMemoryKvView implements KvView {
  private final TreeMap<ByteString, KeyValue> kvs =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

  /** The part of the keyspace that each scan has passed. */
  final List<KeyRange> passed = new ArrayList<>();

  InMemoryKvView with(KeyValue kv) {
    kvs.put(kv.getKey(), kv);
    return this;
  }

  @Override
  public long revision() {
    return 9;
  }

  @Override
  public long compactRevision() {
    return 4;
  }

  @Override
  public @Nullable KeyValue get(ByteString key, boolean withValue) {
    KeyValue kv = kvs.get(key);
    return kv == null ? null : select(kv, withValue);
  }

  @Override
  public long deletionRevision(ByteString key) {
    return 0;
  }

  @Override
  public void forEach(KeyRange range, boolean withValues, Predicate<KeyValue> visitor) {
    for (KeyValue kv : kvs.values()) {
      if (range.contains(kv.getKey()) && !visitor.test(select(kv, withValues))) {
        passed.add(new KeyRange(range.key(), KeyRange.single(kv.getKey()).exclusiveEnd()));
        return;
      }
    }
    passed.add(range);
  }

  private static KeyValue select(KeyValue kv, boolean withValue) {
    return withValue ? kv : kv.toBuilder().clearValue().build();
  }
}
