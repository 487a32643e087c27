package io.tidemark.statemachine.kv;

import static io.tidemark.statemachine.testing.TestRequests.absent;
import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.exists;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.rangeAt;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static io.tidemark.statemachine.testing.TestRequests.value;
import static io.tidemark.statemachine.testing.TestRequests.version;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.Compare.CompareResult;
import io.tidemark.api.etcdserverpb.Compare.CompareTarget;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TxnPlanTest {
  private final InMemoryKvView keys =
      new InMemoryKvView().with(kv("a", "1", 3, 5, 2, 7)).with(kv("b", "2", 6, 6, 1, 0));

  private static KeyValue kv(
      String key, String value, long create, long mod, long version, long lease) {
    return KeyValue.newBuilder()
        .setKey(bytes(key))
        .setValue(bytes(value))
        .setCreateRevision(create)
        .setModRevision(mod)
        .setVersion(version)
        .setLease(lease)
        .build();
  }

  private TxnPlan plan(TxnRequest request) {
    return TxnPlan.of(request, keys, kv -> {});
  }

  private boolean evaluate(Compare compare) {
    return plan(txn(List.of(compare), List.of(), List.of())).succeeded();
  }

  private static Compare.Builder compare(String key, CompareTarget target, CompareResult result) {
    return Compare.newBuilder().setKey(bytes(key)).setTarget(target).setResult(result);
  }

  private void assertRelation(CompareResult expected, Compare.Builder compare) {
    boolean equal = expected == CompareResult.EQUAL;
    assertEquals(equal, evaluate(compare.setResult(CompareResult.EQUAL).build()));
    assertEquals(!equal, evaluate(compare.setResult(CompareResult.NOT_EQUAL).build()));
    assertEquals(
        expected == CompareResult.GREATER,
        evaluate(compare.setResult(CompareResult.GREATER).build()));
    assertEquals(
        expected == CompareResult.LESS, evaluate(compare.setResult(CompareResult.LESS).build()));
  }

  @Test
  void comparesEachTargetBothWays() {
    CompareResult any = CompareResult.EQUAL;
    assertRelation(CompareResult.EQUAL, compare("a", CompareTarget.VERSION, any).setVersion(2));
    assertRelation(CompareResult.LESS, compare("a", CompareTarget.VERSION, any).setVersion(3));
    assertRelation(CompareResult.GREATER, compare("a", CompareTarget.VERSION, any).setVersion(1));
    assertRelation(
        CompareResult.EQUAL, compare("a", CompareTarget.CREATE, any).setCreateRevision(3));
    assertRelation(
        CompareResult.LESS, compare("a", CompareTarget.CREATE, any).setCreateRevision(4));
    assertRelation(CompareResult.EQUAL, compare("a", CompareTarget.MOD, any).setModRevision(5));
    assertRelation(CompareResult.GREATER, compare("a", CompareTarget.MOD, any).setModRevision(4));
    assertRelation(CompareResult.EQUAL, compare("a", CompareTarget.LEASE, any).setLease(7));
    assertRelation(CompareResult.GREATER, compare("a", CompareTarget.LEASE, any).setLease(-1));
    assertRelation(
        CompareResult.EQUAL, compare("a", CompareTarget.VALUE, any).setValue(bytes("1")));
    assertRelation(CompareResult.LESS, compare("a", CompareTarget.VALUE, any).setValue(bytes("é")));
    assertRelation(
        CompareResult.GREATER, compare("a", CompareTarget.VALUE, any).setValue(bytes("0ff")));
  }

  @Test
  void anAbsentOperandIsZeroOrEmpty() {
    assertRelation(CompareResult.GREATER, compare("a", CompareTarget.VERSION, CompareResult.EQUAL));
    assertRelation(CompareResult.GREATER, compare("a", CompareTarget.VALUE, CompareResult.EQUAL));
    assertRelation(CompareResult.EQUAL, compare("b", CompareTarget.LEASE, CompareResult.EQUAL));
    assertRelation(
        CompareResult.GREATER,
        // operand of a different target
        compare("a", CompareTarget.MOD, CompareResult.EQUAL).setVersion(5));
  }

  @Test
  void aMissingKeyComparesLikeZeroes() {
    assertRelation(CompareResult.EQUAL, compare("x", CompareTarget.VERSION, CompareResult.EQUAL));
    assertRelation(CompareResult.EQUAL, compare("x", CompareTarget.CREATE, CompareResult.EQUAL));
    assertRelation(CompareResult.EQUAL, compare("x", CompareTarget.MOD, CompareResult.EQUAL));
    assertRelation(CompareResult.EQUAL, compare("x", CompareTarget.LEASE, CompareResult.EQUAL));
    assertRelation(
        CompareResult.LESS, compare("x", CompareTarget.VERSION, CompareResult.EQUAL).setVersion(1));
  }

  @Test
  void valueCompareOnMissingKeyAlwaysFails() {
    for (CompareResult result :
        List.of(
            CompareResult.EQUAL,
            CompareResult.NOT_EQUAL,
            CompareResult.GREATER,
            CompareResult.LESS)) {
      assertFalse(evaluate(value("x", result, "")));
      assertFalse(evaluate(value("x", result, "1")));
      assertFalse(evaluate(value("x", result, "1").toBuilder().setRangeEnd(bytes("z")).build()));
    }
  }

  @Test
  void rangeCompareMustMatchEveryKey() {
    Compare both = version("a", CompareResult.GREATER, 0);
    assertTrue(evaluate(both.toBuilder().setRangeEnd(bytes("c")).build()));
    assertTrue(evaluate(both.toBuilder().setRangeEnd(bytes("\0")).build()));
    assertFalse(evaluate(both.toBuilder().setVersion(1).setRangeEnd(bytes("c")).build()));
    assertTrue(evaluate(both.toBuilder().setVersion(1).setRangeEnd(bytes("b")).build()));
  }

  @Test
  void anEmptyRangeComparesLikeZeroes() {
    assertTrue(evaluate(absent("x").toBuilder().setRangeEnd(bytes("z")).build()));
    assertTrue(evaluate(absent("b").toBuilder().setRangeEnd(bytes("a")).build()));
    assertFalse(evaluate(exists("x").toBuilder().setRangeEnd(bytes("z")).build()));
  }

  @Test
  void unknownCompareResultSucceedsAndUnknownTargetIsEqual() {
    assertTrue(evaluate(exists("x").toBuilder().setResultValue(77).build()));
    assertTrue(
        evaluate(absent("a").toBuilder().setTargetValue(77).build()),
        "an unknown target compares as equal");
    assertFalse(evaluate(exists("a").toBuilder().setTargetValue(77).build()));
  }

  @Test
  void takesTheBranchThatItsOwnComparesChoose() {
    RequestOp inner =
        op(txn(List.of(exists("a")), List.of(op(put("n", "then"))), List.of(op(delete("n")))));
    TxnPlan plan =
        plan(txn(List.of(absent("a"), exists("b")), List.of(op(range("x"))), List.of(inner)));
    assertEquals(
        new TxnPlan(
            false,
            List.of(
                new TxnPlan.Step.Nested(
                    new TxnPlan(true, List.of(new TxnPlan.Step.Put(put("n", "then"))))))),
        plan);
  }

  @Test
  void txnWithoutComparesSucceeds() {
    assertTrue(plan(txn()).succeeded());
  }

  private @Nullable EtcdError validate(RequestOp... operations) {
    return TxnValidator.validate(
        plan(txn(operations)), keys, id -> id == 7, FeatureLevel.BASELINE.limits());
  }

  @Test
  void rangesMustBeReadable() {
    assertNull(validate(op(rangeAt("a", 0)), op(rangeAt("a", 4)), op(rangeAt("a", 9))));
    assertEquals(EtcdError.COMPACTED, validate(op(rangeAt("a", 3))));
    assertEquals(EtcdError.COMPACTED, validate(op(rangeAt("a", -1))));
    assertEquals(EtcdError.FUTURE_REV, validate(op(rangeAt("a", 10))));
    assertEquals(EtcdError.FUTURE_REV, validate(op(put("a", "")), op(rangeAt("a", 10))));
    assertEquals(EtcdError.FUTURE_REV, validate(op(txn(op(rangeAt("a", 10))))));
  }

  @Test
  void leasesMustExist() {
    assertNull(validate(op(put("a", "").toBuilder().setLease(7).build())));
    assertEquals(
        EtcdError.LEASE_NOT_FOUND, validate(op(put("a", "").toBuilder().setLease(8).build())));
  }

  @Test
  void ignoreValueAndIgnoreLeaseNeedExistingKey() {
    PutRequest ignoreValuePut = put("x", "").toBuilder().setIgnoreValue(true).build();
    PutRequest ignoreLeasePut = put("x", "").toBuilder().setIgnoreLease(true).build();
    assertEquals(EtcdError.KEY_NOT_FOUND, validate(op(ignoreValuePut)));
    assertEquals(EtcdError.KEY_NOT_FOUND, validate(op(ignoreLeasePut)));
    assertEquals(
        EtcdError.LEASE_NOT_FOUND,
        validate(op(ignoreValuePut.toBuilder().setLease(8).build())),
        "the lease is checked before the key");
    PutRequest present = ignoreValuePut.toBuilder().setKey(bytes("a")).build();
    assertNull(validate(op(present)));
    assertEquals(
        EtcdError.KEY_NOT_FOUND,
        validate(op(delete("a", "\0")), op(present)),
        "an earlier open-ended delete has removed the key");
  }

  @Test
  void firstErrorInExecutionOrderWins() {
    PutRequest unknownLease = put("n", "").toBuilder().setLease(8).build();
    assertEquals(EtcdError.COMPACTED, validate(op(rangeAt("a", 1)), op(unknownLease)));
    assertEquals(EtcdError.LEASE_NOT_FOUND, validate(op(unknownLease), op(rangeAt("a", 1))));
    assertEquals(
        EtcdError.FUTURE_REV,
        validate(op(txn(op(range("a")), op(rangeAt("a", 99)))), op(unknownLease)));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 5, 200})
  void rangeComparesShareOneScan(int count) {
    Random random = new Random(count);
    for (int round = 0; round < 200; round++) {
      InMemoryKvView view = new InMemoryKvView();
      List<KeyValue> stored = new ArrayList<>();
      for (int key = 10; key < 99; key += 1 + random.nextInt(12)) {
        stored.add(kv("" + key, "" + random.nextInt(10), 1, 1, random.nextInt(10), 0));
      }
      stored.forEach(view::with);
      TxnRequest.Builder request = TxnRequest.newBuilder();
      List<TxnPlan.Step> expected = new ArrayList<>();
      boolean byValue = random.nextBoolean();
      for (int i = 0; i < count; i++) {
        int from = 10 + random.nextInt(60);
        String end = random.nextInt(10) == 0 ? "\0" : "" + (from + random.nextInt(-1, 30));
        KeyRange range = new KeyRange(bytes("" + from), bytes(end));
        Compare.Builder compare =
            byValue
                ? compare("" + from, CompareTarget.VALUE, CompareResult.GREATER)
                    .setValue(bytes("1"))
                : compare("" + from, CompareTarget.VERSION, CompareResult.LESS).setVersion(8);
        request.addSuccess(
            op(txn(List.of(compare.setRangeEnd(bytes(end)).build()), List.of(), List.of())));
        List<Boolean> results =
            stored.stream()
                .filter(kv -> range.contains(kv.getKey()))
                .map(kv -> byValue ? kv.getValue().byteAt(0) > '1' : kv.getVersion() < 8)
                .toList();
        boolean succeeds = results.isEmpty() ? !byValue : !results.contains(false);
        expected.add(new TxnPlan.Step.Nested(new TxnPlan(succeeds, List.of())));
      }

      assertEquals(expected, TxnPlan.of(request.build(), view, kv -> {}).steps());
      for (int i = 1; i < view.passed.size(); i++) {
        assertFalse(view.passed.get(i).intersects(view.passed.get(i - 1)), view.passed::toString);
      }
    }
  }

  @Test
  void theOtherBranchIsNotChecked() {
    TxnPlan plan =
        plan(txn(List.of(absent("a")), List.of(op(rangeAt("a", 99))), List.of(op(range("a")))));
    assertNull(TxnValidator.validate(plan, keys, id -> false, FeatureLevel.BASELINE.limits()));
  }
}
