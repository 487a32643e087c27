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
import io.tidemark.statemachine.testing.Requests;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** How much one transaction may do. The rest is in {@code TxnTest}. */
final class PathCheckTest {
  /** Tells how many keys there are, and shows none. */
  private record Crowd(long keys) implements KeySpace {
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

  private static @Nullable EtcdError refusal(long keys, int ranges, EntryRoom room) {
    TxnPlan.Step delete = new TxnPlan.Step.DeleteRange(Requests.delete("a", Requests.OPEN));
    TxnPlan nested = new TxnPlan(true, Collections.nCopies(ranges, delete));
    TxnPlan plan = new TxnPlan(true, List.of(new TxnPlan.Step.Nested(nested)));
    return PathCheck.refusal(plan, new Crowd(keys), lease -> true, room);
  }

  @Test
  void deletionsOfOneTransactionAreBoundedTogether() {
    int max = EntryRoom.DELETED_KEYS_MAX;
    assertNull(refusal(max, 1, new EntryRoom()));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(max + 1, 1, new EntryRoom()));
    assertNull(refusal(max / 2, 2, new EntryRoom()));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(max / 2 + 1, 2, new EntryRoom()));
  }

  /** Commands that came at the same time share an entry; who comes again has another one. */
  @Test
  void deletionsOfOneEntryAreBoundedTogether() {
    int max = EntryRoom.DELETED_KEYS_MAX;
    EntryRoom room = new EntryRoom();
    assertNull(refusal(max - 10, 1, room));
    assertEquals(EtcdError.TOO_MANY_REQUESTS, refusal(11, 1, room));
    assertNull(refusal(10, 1, room));
  }

  /** What is replaced becomes history in the same write. */
  @Test
  void replacedValuesAreBoundedTogether() {
    List<TxnPlan.Step> puts = new ArrayList<>();
    for (int key = 0; key < 836; key++) { // the first 300 are few
      puts.add(new TxnPlan.Step.Put(Requests.put("" + key, "")));
    }
    assertNull(refusal(new Crowd(1), puts));
    puts.add(new TxnPlan.Step.Put(Requests.put("one more", "")));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(new Crowd(1), puts));
    TxnPlan.Step delete = new TxnPlan.Step.DeleteRange(Requests.delete("a", Requests.OPEN));
    puts.set(836, delete);
    assertNull(refusal(new Crowd(300), puts));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(new Crowd(2000), puts));
  }

  /** An answer may be empty, and still keep all others waiting. */
  @Test
  void pairsThatAreLookedAtAreBounded() {
    RangeRequest all = Requests.range("a", Requests.OPEN);
    RangeRequest filtered = all.toBuilder().setMinModRevision(9).build();
    RangeRequest sorted = all.toBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND).build();
    Crowd half = new Crowd(PathCheck.SEARCHED_KEYS_MAX / 2);
    assertNull(refusal(half, all, all, all, filtered, sorted));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, refusal(half, filtered, sorted, filtered));
  }

  private static @Nullable EtcdError refusal(KeySpace before, RangeRequest... ranges) {
    return refusal(
        before, Arrays.stream(ranges).<TxnPlan.Step>map(TxnPlan.Step.Range::new).toList());
  }

  private static @Nullable EtcdError refusal(KeySpace before, List<TxnPlan.Step> steps) {
    return PathCheck.refusal(new TxnPlan(true, steps), before, lease -> true, new EntryRoom());
  }

  /** Each new pair may be in each answer, with its revisions and tags. */
  @Test
  void manySmallPairsInManyAnswers() {
    List<TxnPlan.Step> steps = new ArrayList<>();
    for (int key = 0; key < 1000; key++) {
      steps.add(new TxnPlan.Step.Put(Requests.put("" + key, "")));
    }
    steps.addAll(
        Collections.nCopies(1000, new TxnPlan.Step.Range(Requests.range("0", Requests.OPEN))));
    TxnPlan plan = new TxnPlan(true, steps);
    assertEquals(
        EtcdError.REQUEST_TOO_LARGE,
        PathCheck.refusal(plan, new Crowd(0), lease -> true, new EntryRoom()));
  }
}
