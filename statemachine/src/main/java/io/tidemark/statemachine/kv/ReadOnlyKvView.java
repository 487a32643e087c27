package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a {@link ReadView}, an immutable snapshot of the store, to {@link KvView}. Confined to the
 * thread that owns the view.
 *
 * @param cancelled once it is true, a read throws {@link CancellationException}
 */
record ReadOnlyKvView(ReadView view, BooleanSupplier cancelled) implements KvView {

  @Override
  public long revision() {
    return view.revision();
  }

  @Override
  public long compactRevision() {
    return view.compactRevision();
  }

  @Override
  public @Nullable KeyValue get(ByteString key) {
    return checkedView().get(key, 0);
  }

  @Override
  public RangeResult range(RangeQuery query) {
    return checkedView().range(query);
  }

  @Override
  public void forEach(KeyRange range, Predicate<KeyValue> visitor) {
    checkedView().forEach(range, 0, visitor);
  }

  private ReadView checkedView() {
    if (cancelled.getAsBoolean()) {
      throw new CancellationException();
    }
    return view;
  }
}
