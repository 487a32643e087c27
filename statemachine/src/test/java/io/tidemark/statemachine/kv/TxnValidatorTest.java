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
import io.tidemark.statemachine.testing.TestRequests;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** How much one transaction may do. The rest is in {@code TxnApplyTest}. */
final class TxnValidatorTest {
  /** Tells how many keys there are, and shows none. */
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

    /** As if each value had a thousand. */
    @Override
    public long valueBytes(KeyRange range, long max) {
      return range.isSingle() ? 1_000_000 : keys * 1000;
    }
  }

  private static @Nullable EtcdError refusal(long keys, int ranges, ApplyBudget room) {
    TxnPlan.Step delete = new TxnPlan.Step.DeleteRange(TestRequests.delete("a", TestRequests.OPEN));
    TxnPlan nested = new TxnPlan(true, Collections.nCopies(ranges, delete));
    TxnPlan plan = new TxnPlan(true, List.of(new TxnPlan.Step.Nested(nested)));
    return TxnValidator.refusal(plan, new FakeKvView(keys), lease -> true, room);
  }

  @Test
  void deletionsOfOneTransactionAreBoundedTogether() {
    int max = ApplyBudget.DELETED_KEYS_MAX;
    assertNull(refusal(max, 1, new ApplyBudget()));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(max + 1, 1, new ApplyBudget()));
    assertNull(refusal(max / 2, 2, new ApplyBudget()));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(max / 2 + 1, 2, new ApplyBudget()));
  }

  /** Commands that came at the same time share an entry; who comes again has another one. */
  @Test
  void deletionsOfOneEntryAreBoundedTogether() {
    int max = ApplyBudget.DELETED_KEYS_MAX;
    ApplyBudget room = new ApplyBudget();
    assertNull(refusal(max - 10, 1, room));
    assertEquals(EtcdError.TOO_MANY_REQUESTS, refusal(11, 1, room));
    assertNull(refusal(10, 1, room));
  }

  /** What is replaced becomes history in the same write. */
  @Test
  void replacedValuesAreBoundedTogether() {
    List<TxnPlan.Step> puts = new ArrayList<>();
    for (int key = 0; key < 836; key++) { // the first 300 are few
      puts.add(new TxnPlan.Step.Put(TestRequests.put("" + key, "")));
    }
    assertNull(refusal(new FakeKvView(1), puts));
    puts.add(new TxnPlan.Step.Put(TestRequests.put("one more", "")));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(new FakeKvView(1), puts));
    TxnPlan.Step delete = new TxnPlan.Step.DeleteRange(TestRequests.delete("a", TestRequests.OPEN));
    puts.set(836, delete);
    assertNull(refusal(new FakeKvView(300), puts));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(new FakeKvView(2000), puts));
  }

  /** An answer may be empty, and still keep all others waiting. */
  @Test
  void pairsThatAreLookedAtAreBounded() {
    RangeRequest all = TestRequests.range("a", TestRequests.OPEN);
    RangeRequest filtered = all.toBuilder().setMinModRevision(9).build();
    RangeRequest sorted = all.toBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND).build();
    FakeKvView half = new FakeKvView(TxnValidator.SEARCHED_KEYS_MAX / 2);
    assertNull(refusal(half, all, all, all, filtered, sorted));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(half, filtered, sorted, filtered));
  }

  private static @Nullable EtcdError refusal(KvView before, RangeRequest... ranges) {
    return refusal(
        before, Arrays.stream(ranges).<TxnPlan.Step>map(TxnPlan.Step.Range::new).toList());
  }

  private static @Nullable EtcdError refusal(KvView before, List<TxnPlan.Step> steps) {
    return TxnValidator.refusal(new TxnPlan(true, steps), before, lease -> true, new ApplyBudget());
  }

  /** Each new pair may be in each answer, with its revisions and tags. */
  @Test
  void manySmallPairsInManyAnswers() {
    List<TxnPlan.Step> steps = new ArrayList<>();
    for (int key = 0; key < 1000; key++) {
      steps.add(new TxnPlan.Step.Put(TestRequests.put("" + key, "")));
    }
    steps.addAll(
        Collections.nCopies(
            1000, new TxnPlan.Step.Range(TestRequests.range("0", TestRequests.OPEN))));
    TxnPlan plan = new TxnPlan(true, steps);
    assertEquals(
        EtcdError.REQUEST_TOO_LARGE,
        TxnValidator.refusal(plan, new FakeKvView(0), lease -> true, new ApplyBudget()));
  }
}
