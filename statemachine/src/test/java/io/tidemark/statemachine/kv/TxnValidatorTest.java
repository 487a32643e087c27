package io.tidemark.statemachine.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests the resource limits of a transaction. Other validation is covered by {@code TxnApplyTest}.
 */
final class TxnValidatorTest {
  /** A view that reports a key count but returns no keys. */
  private record FakeKvView(long keys) implements KvView {
    @Override
    public long revision() {
      return 9;
    }

    @Override
    public long compactRevision() {
      return -1;
    }

    @Override
    public @Nullable KeyValue get(ByteString key) {
      return null;
    }

    @Override
    public RangeResult range(RangeQuery query) {
      return new RangeResult(ByteString.EMPTY, 0, keys, false);
    }

    @Override
    public void forEach(KeyRange range, Predicate<KeyValue> visitor) {}

    /** Reports 1 MB for every key. */
    @Override
    public long valueBytes(ByteString key) {
      return 1_000_000;
    }
  }

  private static final TxnPlan.Step DELETE_ALL =
      new TxnPlan.Step.DeleteRange(TestRequests.delete("a", TestRequests.OPEN_END));

  @Test
  void doesNotLimitDeletedKeys() {
    assertNull(validate(new FakeKvView(Integer.MAX_VALUE), Collections.nCopies(128, DELETE_ALL)));
  }

  /** Overwritten values are moved to the history in the same write. */
  @Test
  void limitsReplacedBytesPerTxn() {
    List<TxnPlan.Step> puts = new ArrayList<>();
    for (int key = 0; key < 536; key++) {
      puts.add(new TxnPlan.Step.Put(TestRequests.put("" + key, "")));
    }
    assertNull(validate(new FakeKvView(1), puts));
    puts.add(new TxnPlan.Step.Put(TestRequests.put("one more", "")));
    assertEquals(EtcdError.TXN_REPLACES_TOO_MUCH, validate(new FakeKvView(1), puts));
  }

  private static @Nullable EtcdError validate(KvView before, List<TxnPlan.Step> steps) {
    return TxnValidator.validate(
        new TxnPlan(true, steps),
        before,
        lease -> true,
        new ApplyBudget(FeatureLevel.BASELINE.limits()));
  }

  /** Each new key may appear in every range response, with its revisions and protobuf tags. */
  @Test
  void countsNewKeysInEveryRangeResponse() {
    List<TxnPlan.Step> steps = new ArrayList<>();
    for (int key = 0; key < 1000; key++) {
      steps.add(new TxnPlan.Step.Put(TestRequests.put("" + key, "")));
    }
    steps.addAll(
        Collections.nCopies(
            1000, new TxnPlan.Step.Range(TestRequests.range("0", TestRequests.OPEN_END))));
    TxnPlan plan = new TxnPlan(true, steps);
    assertEquals(
        EtcdError.WRITE_RESPONSE_TOO_LARGE,
        TxnValidator.validate(
            plan,
            new FakeKvView(0),
            lease -> true,
            new ApplyBudget(FeatureLevel.BASELINE.limits())));
  }
}
