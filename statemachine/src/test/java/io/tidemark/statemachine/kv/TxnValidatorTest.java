package io.tidemark.statemachine.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.ArrayList;
import java.util.Arrays;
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

  /** Each preceding delete can split a range into one more part that must be counted. */
  @Test
  void limitsRangesAfterDeletions() {
    List<TxnPlan.Step> steps = new ArrayList<>(Collections.nCopies(500, DELETE_ALL));
    TxnPlan.Step range = new TxnPlan.Step.Range(TestRequests.range("a", TestRequests.OPEN_END));
    steps.addAll(Collections.nCopies(500, range));
    assertNull(validate(new FakeKvView(0), steps));
    steps.add(range);
    assertEquals(EtcdError.REQUEST_TOO_LARGE, validate(new FakeKvView(0), steps));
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
    assertEquals(EtcdError.REQUEST_TOO_LARGE, validate(new FakeKvView(1), puts));
  }

  /** A scan can block all other writes even if its response is empty. */
  @Test
  void limitsScannedKeysPerTxn() {
    RangeRequest all = TestRequests.range("a", TestRequests.OPEN_END);
    RangeRequest filtered = all.toBuilder().setMinModRevision(9).build();
    RangeRequest sorted = all.toBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND).build();
    FakeKvView half = new FakeKvView(FeatureLevel.LEVEL_1.limits().maxScannedKeys() / 2);
    assertNull(validate(half, all, all, all, filtered, sorted));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, validate(half, filtered, sorted, filtered));
  }

  private static @Nullable EtcdError validate(KvView before, RangeRequest... ranges) {
    return validate(
        before, Arrays.stream(ranges).<TxnPlan.Step>map(TxnPlan.Step.Range::new).toList());
  }

  private static @Nullable EtcdError validate(KvView before, List<TxnPlan.Step> steps) {
    return TxnValidator.validate(
        new TxnPlan(true, steps), before, lease -> true, new ApplyBudget(FeatureLevel.LEVEL_1));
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
        EtcdError.REQUEST_TOO_LARGE,
        TxnValidator.validate(
            plan, new FakeKvView(0), lease -> true, new ApplyBudget(FeatureLevel.LEVEL_1)));
  }
}
