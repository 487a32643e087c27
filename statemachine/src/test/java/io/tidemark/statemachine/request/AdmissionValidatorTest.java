package io.tidemark.statemachine.request;

import static io.tidemark.statemachine.testing.TestRequests.absent;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.lastChange;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AdmissionValidatorTest {
  private static final int MAX_OPS = 4;
  private final AdmissionValidator validator =
      new AdmissionValidator(new RequestLimits(MAX_OPS, 100));
  private final AdmissionValidator lenientValidator =
      new AdmissionValidator(new RequestLimits(128, 1 << 20));

  private static TxnRequest gets(int count) {
    return txn(Collections.nCopies(count, op(range("k"))).toArray(RequestOp[]::new));
  }

  @Test
  void everyRequestNeedsKeys() {
    assertEquals(EtcdError.EMPTY_KEY, validator.validateRange(range("")));
    assertEquals(EtcdError.EMPTY_KEY, validator.validatePut(put("", "v")));
    assertEquals(EtcdError.EMPTY_KEY, validator.validateDeleteRange(delete("")));
    assertEquals(EtcdError.EMPTY_KEY, validator.validateDeleteRange(delete("", "z")));
    assertEquals(
        EtcdError.EMPTY_KEY, validator.validateTxn(txn(List.of(absent("")), List.of(), List.of())));
    for (RequestOp nested :
        List.of(op(range("")), op(put("", "")), op(delete("")), op(txn(op(range("")))))) {
      assertEquals(EtcdError.EMPTY_KEY, validator.validateTxn(txn(nested)));
      assertEquals(
          EtcdError.EMPTY_KEY, validator.validateTxn(txn(List.of(), List.of(), List.of(nested))));
    }
  }

  @Test
  void rejectsValueWithIgnoreValueAndLeaseWithIgnoreLease() {
    PutRequest value = put("k", "v").toBuilder().setIgnoreValue(true).build();
    PutRequest lease = put("k", "").toBuilder().setIgnoreLease(true).setLease(1).build();
    assertEquals(EtcdError.VALUE_PROVIDED, validator.validatePut(value));
    assertEquals(EtcdError.LEASE_PROVIDED, validator.validatePut(lease));
    assertEquals(
        EtcdError.VALUE_PROVIDED,
        validator.validatePut(value.toBuilder().setIgnoreLease(true).setLease(1).build()));
    assertEquals(
        EtcdError.EMPTY_KEY,
        validator.validatePut(value.toBuilder().clearKey().build()),
        "the key is checked first");
    assertNull(
        validator.validatePut(put("k", "").toBuilder().setIgnoreValue(true).setLease(9).build()));
    assertNull(validator.validatePut(put("k", "v").toBuilder().setIgnoreLease(true).build()));
    assertEquals(EtcdError.VALUE_PROVIDED, validator.validateTxn(txn(op(value))));
  }

  @Test
  void sortOptionsMustBeKnown() {
    RangeRequest order = range("k").toBuilder().setSortOrderValue(3).build();
    RangeRequest target = range("k").toBuilder().setSortTargetValue(-1).build();
    assertEquals(EtcdError.INVALID_SORT_OPTION, validator.validateRange(order));
    assertEquals(EtcdError.INVALID_SORT_OPTION, validator.validateRange(target));
    assertEquals(EtcdError.INVALID_SORT_OPTION, validator.validateTxn(txn(op(target))));
    assertEquals(
        EtcdError.EMPTY_KEY,
        validator.validateRange(order.toBuilder().clearKey().build()),
        "the key is checked first");
  }

  @Test
  void limitsEachListToMaxTxnOps() {
    assertNull(validator.validateTxn(gets(MAX_OPS)));
    assertEquals(EtcdError.TOO_MANY_OPS, validator.validateTxn(gets(MAX_OPS + 1)));
    assertEquals(
        EtcdError.TOO_MANY_OPS,
        validator.validateTxn(txn(List.of(), List.of(), gets(MAX_OPS + 1).getSuccessList())));
    assertEquals(
        EtcdError.TOO_MANY_OPS,
        validator.validateTxn(
            txn(Collections.nCopies(MAX_OPS + 1, absent("k")), List.of(), List.of())));
    assertEquals(
        EtcdError.TOO_MANY_OPS,
        validator.validateTxn(
            txn(Collections.nCopies(MAX_OPS + 1, absent("")), List.of(), List.of())),
        "the operation count is checked before the keys");
  }

  @Test
  void nestedTxnGetsRemainingOpsBudget() {
    assertNull(validator.validateTxn(txn(op(gets(MAX_OPS - 1)))));
    assertEquals(EtcdError.TOO_MANY_OPS, validator.validateTxn(txn(op(gets(MAX_OPS)))));
    assertNull(
        validator.validateTxn(txn(op(gets(MAX_OPS - 2)), op(gets(MAX_OPS - 2)))),
        "siblings do not share the budget");
    assertEquals(
        EtcdError.TOO_MANY_OPS, validator.validateTxn(txn(op(range("k")), op(gets(MAX_OPS - 1)))));
    assertEquals(
        EtcdError.TOO_MANY_OPS,
        validator.validateTxn(
            txn(Collections.nCopies(3, absent("k")), List.of(op(gets(2))), List.of())),
        "compares use the budget too");
    assertNull(validator.validateTxn(txn(op(txn(op(txn(op(txn()))))))));
    assertEquals(
        EtcdError.TOO_MANY_OPS,
        validator.validateTxn(txn(op(txn(op(txn(op(txn(op(txn(op(range("k")))))))))))));
  }

  @Test
  void anUnsetOperationIsAKeyNotFound() {
    RequestOp unset = RequestOp.getDefaultInstance();
    assertEquals(EtcdError.KEY_NOT_FOUND, validator.validateTxn(txn(unset)));
    assertEquals(EtcdError.KEY_NOT_FOUND, validator.validateTxn(txn(op(txn(unset)))));
    assertEquals(
        EtcdError.KEY_NOT_FOUND,
        validator.validateTxn(txn(unset, op(range("")))),
        "operations are checked in order");
    assertEquals(
        EtcdError.EMPTY_KEY,
        validator.validateTxn(txn(op(range("")), unset)),
        "operations are checked in order");
  }

  @Test
  void validatesSuccessBranchBeforeFailureBranch() {
    assertEquals(
        EtcdError.KEY_NOT_FOUND,
        validator.validateTxn(
            txn(List.of(), List.of(RequestOp.getDefaultInstance()), List.of(op(range(""))))));
  }

  @Test
  void checksDuplicateKeysAfterOperations() {
    TxnRequest both = txn(op(put("k", "1")), op(put("k", "2")), op(range("")));
    assertEquals(EtcdError.EMPTY_KEY, validator.validateTxn(both));
    assertEquals(
        EtcdError.DUPLICATE_KEY, validator.validateTxn(txn(op(put("k", "1")), op(put("k", "2")))));
  }

  @Test
  void checksSizeLastAndOnlyForProposals() {
    PutRequest fits = put("k", "v".repeat(95));
    assertEquals(100, fits.getSerializedSize());
    assertNull(validator.validatePut(fits));
    PutRequest large = put("k", "v".repeat(96));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, validator.validatePut(large));
    assertEquals(
        EtcdError.VALUE_PROVIDED,
        validator.validatePut(large.toBuilder().setIgnoreValue(true).build()));
    String longKey = "k".repeat(101);
    assertEquals(EtcdError.REQUEST_TOO_LARGE, validator.validateDeleteRange(delete(longKey)));
    assertEquals(EtcdError.REQUEST_TOO_LARGE, validator.validateTxn(txn(op(put(longKey, "")))));
    assertNull(validator.validateRange(range(longKey)));
    assertNull(validator.validateTxn(txn(op(range(longKey)))), "a read never reaches the log");
    assertNull(validator.validateCompact(CompactionRequest.newBuilder().setRevision(-5).build()));
  }

  @Test
  void theGuardOfARevertDoesNotCountTowardTheSize() {
    Compare guard = lastChange("k", 0);
    TxnRequest fits = txn(op(put("k", "v".repeat(95)))).toBuilder().addCompare(guard).build();
    assertNull(validator.validateTxn(fits));
    RequestOp withLease = op(put("k", "v".repeat(95)).toBuilder().setLease(-1).build());
    assertNull(validator.validateTxn(fits.toBuilder().setSuccess(0, withLease).build()));
    assertNull(
        validator.validateTxn(fits.toBuilder().setSuccess(0, op(delete("k".repeat(98)))).build()));
    assertNull(validator.validateTxn(fits.toBuilder().addSuccess(0, op(range("k"))).build()));
    for (TxnRequest.Builder large :
        List.of(
            fits.toBuilder().addSuccess(0, op(range("k".repeat(199)))),
            fits.toBuilder().addSuccess(0, op(put("j", ""))),
            fits.toBuilder().setSuccess(0, op(put("k", "v".repeat(96)))),
            fits.toBuilder().setCompare(0, absent("k")),
            fits.toBuilder().setCompare(0, lastChange("k".repeat(99), 0)),
            fits.toBuilder().addCompare(guard),
            fits.toBuilder().addSuccess(op(range("k"))),
            fits.toBuilder().addFailure(op(range("k"))))) {
      assertEquals(EtcdError.REQUEST_TOO_LARGE, validator.validateTxn(large.build()));
    }
  }

  @Test
  void limitsTheOperationsOfAllNestedTransactions() {
    TxnRequest nested = txn();
    // 31 + 31^2 + 31^3 = 30,783 operations, and then 33,824 with 32 per level.
    for (int width : List.of(31, 32)) {
      RequestOp operation = op(delete("k"));
      for (int depth = 0; depth < 3; depth++) {
        nested = txn(List.of(), Collections.nCopies(width, operation), List.of());
        operation = op(nested);
      }
      assertEquals(
          width == 31 ? null : EtcdError.TOO_MANY_OPS, lenientValidator.validateTxn(nested));
    }
  }

  @Test
  void detectsReadOnlyTransactions() {
    assertTrue(validator.isReadOnly(txn()));
    assertTrue(validator.isReadOnly(txn(List.of(absent("k")), List.of(), List.of(op(range("k"))))));
    assertFalse(validator.isReadOnly(txn(op(range("k")), op(put("k", "v")))));
    assertFalse(validator.isReadOnly(txn(List.of(), List.of(), List.of(op(delete("k"))))));
    assertFalse(
        validator.isReadOnly(txn(op(txn(op(range("k")))))),
        "a nested transaction is never read-only");
  }

  @Test
  void detectsSerializableReads() {
    RangeRequest local = range("k").toBuilder().setSerializable(true).build();
    assertTrue(validator.isSerializableRead(txn()));
    assertTrue(validator.isSerializableRead(txn(op(local))));
    assertFalse(validator.isSerializableRead(txn(op(local), op(range("k")))));
    assertFalse(
        validator.isSerializableRead(txn(List.of(), List.of(op(local)), List.of(op(range("k"))))));
    assertFalse(validator.isSerializableRead(txn(op(put("k", "v")))));
  }

  @Test
  void onlyPlainRangesAreStreamed() {
    String order = "RangeStream does not support custom sort orders";
    String filters = "RangeStream does not support revision filters";
    assertNull(lenientValidator.unsupportedStreamReason(range("k")));
    assertNull(
        lenientValidator.unsupportedStreamReason(
            range("k").toBuilder().setSortOrderValue(1).build()));
    assertEquals(
        order,
        lenientValidator.unsupportedStreamReason(
            range("k").toBuilder().setSortOrderValue(2).build()));
    assertNull(
        lenientValidator.unsupportedStreamReason(
            range("k").toBuilder().setSortTargetValue(3).build()));
    assertEquals(
        order,
        lenientValidator.unsupportedStreamReason(
            range("k").toBuilder().setSortTargetValue(3).setSortOrderValue(1).build()));
    assertEquals(
        filters,
        lenientValidator.unsupportedStreamReason(
            range("k").toBuilder().setMinModRevision(1).build()));
    assertEquals(
        filters,
        lenientValidator.unsupportedStreamReason(
            range("k").toBuilder().setMaxModRevision(1).build()));
    assertEquals(
        filters,
        lenientValidator.unsupportedStreamReason(
            range("k").toBuilder().setMinCreateRevision(1).build()));
    assertEquals(
        filters,
        lenientValidator.unsupportedStreamReason(
            range("k").toBuilder().setMaxCreateRevision(1).build()));
  }
}
