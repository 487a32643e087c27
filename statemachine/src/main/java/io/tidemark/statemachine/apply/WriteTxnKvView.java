package io.tidemark.statemachine.apply;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.statemachine.kv.KvView;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The keys as the running command of an entry sees them. Thread: apply. */
final class WriteTxnKvView implements KvView {
  private final WriteTxn batch;
  private final long answerBytesMax;

  /**
   * @param answerBytesMax larger ranges throw
   */
  WriteTxnKvView(WriteTxn batch, long answerBytesMax) {
    this.batch = batch;
    this.answerBytesMax = answerBytesMax;
  }

  /** The revision the running command makes, as soon as it has changed something. */
  @Override
  public long revision() {
    return batch.hasChanges() ? batch.revision() + 1 : batch.revision();
  }

  @Override
  public long compactRevision() {
    return batch.compactRevision();
  }

  @Override
  public @Nullable KeyValue get(ByteString key) {
    return batch.get(key);
  }

  @Override
  public RangeResult range(RangeQuery query) {
    return batch.range(query, answerBytesMax);
  }

  @Override
  public void forEach(KeyRange range, Predicate<KeyValue> visitor) {
    batch.forEach(range, 0, visitor);
  }
}
