package io.tidemark.statemachine.kv;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import java.util.ArrayList;
import java.util.List;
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
  public @Nullable KeyValue get(ByteString key, boolean withValue) {
    List<KeyValue> found = new ArrayList<>(1);
    forEach(KeyRange.single(key), withValue, found::add);
    return found.isEmpty() ? null : found.get(0);
  }

  @Override
  public long deletionRevision(ByteString key) {
    return checkedView().deletionRevision(key);
  }

  @Override
  public void forEach(KeyRange range, boolean withValues, Predicate<KeyValue> visitor) {
    checkedView().forEach(range, 0, withValues, visitor);
  }

  ReadView checkedView() {
    if (cancelled.getAsBoolean()) {
      throw new CancellationException();
    }
    return view;
  }
}
