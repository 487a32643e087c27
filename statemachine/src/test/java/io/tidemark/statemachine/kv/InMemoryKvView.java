package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A map-backed view at revision 9 with compact revision 4. Range queries always return an empty
 * result.
 */
final class InMemoryKvView implements KvView {
  private final TreeMap<ByteString, KeyValue> kvs =
      new TreeMap<>(ByteString.unsignedLexicographicalComparator());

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
  public @Nullable KeyValue get(ByteString key) {
    return kvs.get(key);
  }

  @Override
  public RangeResult range(RangeQuery query) {
    return new RangeResult(ByteString.EMPTY, 0, 0, false);
  }

  @Override
  public void forEach(KeyRange range, Predicate<KeyValue> visitor) {
    for (KeyValue kv : kvs.values()) {
      if (range.contains(kv.getKey()) && !visitor.test(kv)) {
        return;
      }
    }
  }
}
