package io.tidemark.statemachine.request;

import static io.tidemark.statemachine.testing.TestRequests.OPEN_END;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.RequestOp;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DuplicateKeyDetectorTest {
  private static final RequestOp PUT = op(put("k", "v"));
  private static final RequestOp DELETE = op(delete("k"));

  private static void assertDuplicate(RequestOp... operations) {
    assertTrue(DuplicateKeyDetector.hasDuplicates(txn(operations)));
    assertTrue(DuplicateKeyDetector.hasDuplicates(txn(List.of(), List.of(), List.of(operations))));
  }

  private static void assertNoDuplicate(RequestOp... operations) {
    assertFalse(DuplicateKeyDetector.hasDuplicates(txn(operations)));
    assertFalse(DuplicateKeyDetector.hasDuplicates(txn(List.of(), List.of(), List.of(operations))));
  }

  @Test
  void detectsDuplicatesWithinOneLevel() {
    assertDuplicate(PUT, PUT);
    assertDuplicate(PUT, DELETE);
    assertDuplicate(DELETE, PUT);
    assertDuplicate(op(delete("a", "z")), PUT);
    assertDuplicate(op(delete("k", "k\0")), PUT);
    assertDuplicate(op(delete("a", "c")), op(delete("b", "l")), PUT);
    assertNoDuplicate(op(delete("l", "z")), PUT);
    assertNoDuplicate(op(delete("a", "k")), PUT);
    assertNoDuplicate(op(delete("z", "a")), PUT);
    assertNoDuplicate(PUT, op(put("l", "v")));
    assertNoDuplicate(DELETE, DELETE, op(delete("a", "z")), op(delete("a", "z")));
    assertNoDuplicate(PUT, op(range("k")), op(range("a", "z")));
  }

  @Test
  void topLevelBranchesAreIndependent() {
    assertFalse(DuplicateKeyDetector.hasDuplicates(txn(List.of(), List.of(PUT), List.of(PUT))));
    assertFalse(DuplicateKeyDetector.hasDuplicates(txn(List.of(), List.of(PUT), List.of(DELETE))));
  }

  @Test
  void ignoresOpenEndedDeletes() {
    assertNoDuplicate(op(delete("k", OPEN_END)), PUT);
    assertNoDuplicate(PUT, op(delete("a", OPEN_END)));
    assertNoDuplicate(op(delete("\0", OPEN_END)), op(txn(PUT)));
  }

  @Test
  void nestedPutsConflictWithParentPutsAndDeletes() {
    assertDuplicate(PUT, op(txn(PUT)));
    assertDuplicate(op(txn(PUT)), PUT);
    assertDuplicate(op(txn(PUT)), DELETE);
    assertDuplicate(DELETE, op(txn(PUT)));
    assertDuplicate(op(txn(op(txn(PUT)))), DELETE);
    assertDuplicate(op(txn(List.of(), List.of(), List.of(PUT))), op(delete("a", "z")));
    assertNoDuplicate(op(delete("a", "b")), op(txn(PUT)));
  }

  @Test
  void putsConflictWithNestedDeletes() {
    assertDuplicate(PUT, op(txn(DELETE)));
    assertDuplicate(op(txn(DELETE)), PUT);
    assertDuplicate(op(txn(op(txn(List.of(), List.of(), List.of(DELETE))))), PUT);
  }

  @Test
  void nestedPutConflictsOnlyWithEarlierSiblings() {
    assertDuplicate(op(txn(PUT)), op(txn(PUT)));
    assertDuplicate(op(txn(DELETE)), op(txn(PUT)));
    assertNoDuplicate(op(txn(PUT)), op(txn(DELETE)));
  }

  @Test
  void branchesOfOneNestedTransactionExcludeEachOther() {
    assertNoDuplicate(op(txn(List.of(), List.of(PUT), List.of(PUT))));
    assertNoDuplicate(op(txn(List.of(), List.of(DELETE), List.of(PUT))));
    assertNoDuplicate(op(txn(List.of(), List.of(PUT), List.of(DELETE))));
    assertDuplicate(op(txn(List.of(), List.of(PUT), List.of(PUT))), PUT);
    assertDuplicate(op(txn(List.of(), List.of(PUT), List.of(PUT))), op(txn(PUT)));
    assertDuplicate(op(txn(List.of(), List.of(PUT, PUT), List.of())));
  }
}
