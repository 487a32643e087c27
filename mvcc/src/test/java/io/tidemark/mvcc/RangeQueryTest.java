package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreInspector.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionBounds;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests sort order, limit, filters and count with one simple case each. The model test covers their
 * combinations.
 */
class RangeQueryTest {
  @TempDir Path directory;
  private MvccStore store;
  private ReadView view;

  /**
   * Writes a, b and c with versions 1, 3, 2, mod revisions 2, 7, 6 and create revisions 2, 3, 5.
   */
  @BeforeEach
  void fill() {
    store = MvccStore.open(directory, MvccLimits.defaults());
    long index = 1;
    for (String key : List.of("a", "b", "b", "c", "c", "b")) {
      try (WriteTxn txn = store.begin(1, index)) {
        txn.put(utf8(key), utf8("v" + index), index);
        txn.finishCommand();
        txn.commit();
        index++;
      }
    }
    view = store.view();
  }

  @AfterEach
  void close() {
    view.close();
    store.close();
  }

  @Test
  void limitTruncatesKvsButNotCount() {
    RangeResult result = range(2, SortOrder.NONE, SortTarget.KEY, RevisionBounds.NONE);
    assertEquals(List.of("a", "b"), keys(result));
    assertEquals(3, result.count());
    assertEquals(true, result.more());
    RangeResult whole = range(3, SortOrder.NONE, SortTarget.KEY, RevisionBounds.NONE);
    assertEquals(false, whole.more());
    assertEquals(3, whole.count());
  }

  /** The limit applies in every sort order, and a keys-only query is not charged for the values. */
  @Test
  void enforcesResponseSizeLimit() {
    ByteString value = ByteString.copyFromUtf8("x".repeat(700_000));
    for (int i = 0; i < 5; i++) {
      StoreTestUtils.put(store, 10 + i, "large" + i, value.toStringUtf8());
    }
    KeyRange large = KeyRange.prefix(utf8("large"));
    try (ReadView now = store.view()) {
      for (SortOrder order : List.of(SortOrder.NONE, SortOrder.DESCEND)) {
        RangeQuery all = query(large, order, false);
        now.limitResponseBytes(2_000_000);
        assertThrows(ResponseTooLargeException.class, () -> now.range(all));
        now.limitResponseBytes(4_000_000);
        assertEquals(Collections.nCopies(5, value), values(now.range(all)));
        now.limitResponseBytes(2_000);
        RangeResult names = now.range(query(large, order, true));
        assertEquals(5, names.size());
      }
    }
  }

  private static RangeQuery query(KeyRange range, SortOrder order, boolean keysOnly) {
    return new RangeQuery(range, 0, 0, order, SortTarget.KEY, keysOnly, false, RevisionBounds.NONE);
  }

  private static List<ByteString> values(RangeResult result) {
    try {
      return RangeResponse.parseFrom(result.kvs()).getKvsList().stream()
          .map(KeyValue::getValue)
          .toList();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void explicitOrderSortsEverythingBeforeTheLimit() {
    RangeResult result = range(1, SortOrder.DESCEND, SortTarget.KEY, RevisionBounds.NONE);
    assertEquals(List.of("c"), keys(result));
    result = range(1, SortOrder.ASCEND, SortTarget.VERSION, RevisionBounds.NONE);
    assertEquals(List.of("a"), keys(result));
    result = range(2, SortOrder.DESCEND, SortTarget.VERSION, RevisionBounds.NONE);
    assertEquals(List.of("b", "c"), keys(result));
    assertEquals(true, result.more());
    assertEquals(3, result.count());
  }

  @Test
  void sortOrderNoneAppliesLimitBeforeSorting() {
    RangeResult result = range(1, SortOrder.NONE, SortTarget.VERSION, RevisionBounds.NONE);
    // Only the first limit + 1 keys, a and b, are sorted, and a has the lower version.
    assertEquals(List.of("a"), keys(result));
    RangeResult two =
        view.range(
            new RangeQuery(
                new KeyRange(utf8("b"), utf8("z")),
                0,
                1,
                SortOrder.NONE,
                SortTarget.VERSION,
                false,
                false,
                RevisionBounds.NONE));
    assertEquals(List.of("c"), keys(two));
    assertEquals(false, result.count() == 2);
    assertEquals(2, two.count());
    assertEquals(true, two.more());
  }

  @Test
  void filtersCountAgainstTheLimitButNotTheCount() {
    RangeResult result = range(1, SortOrder.NONE, SortTarget.KEY, new RevisionBounds(6, 0, 0, 0));
    assertEquals(List.of("b"), keys(result));
    assertEquals(true, result.more());
    assertEquals(3, result.count());
    result = range(1, SortOrder.NONE, SortTarget.KEY, new RevisionBounds(7, 7, 3, 3));
    assertEquals(List.of("b"), keys(result));
    assertEquals(false, result.more());
    assertEquals(3, result.count());
  }

  @Test
  void keysOnlyKeepsAllButTheValue() {
    RangeResult result =
        view.range(
            new RangeQuery(
                KeyRange.single(utf8("c")),
                0,
                0,
                SortOrder.NONE,
                SortTarget.VALUE,
                true,
                false,
                RevisionBounds.NONE));
    KeyValue expected =
        KeyValue.newBuilder()
            .setKey(utf8("c"))
            .setCreateRevision(5)
            .setModRevision(6)
            .setVersion(2)
            .setLease(5)
            .build();
    assertEquals(List.of(expected), ReferenceMvccStore.decodeKvs(result));
  }

  @Test
  void countOnlyReturnsNoKvs() {
    RangeResult result =
        view.range(
            new RangeQuery(
                KeyRange.ALL,
                5,
                1,
                SortOrder.NONE,
                SortTarget.KEY,
                false,
                true,
                new RevisionBounds(100, 0, 0, 0)));
    assertEquals(new RangeResult(ByteString.EMPTY, 0, 3, false), result);
  }

  private RangeResult range(long limit, SortOrder order, SortTarget target, RevisionBounds bounds) {
    return view.range(new RangeQuery(KeyRange.ALL, 0, limit, order, target, false, false, bounds));
  }

  private static List<String> keys(RangeResult result) {
    return ReferenceMvccStore.decodeKvs(result).stream()
        .map(kv -> kv.getKey().toStringUtf8())
        .toList();
  }
}
