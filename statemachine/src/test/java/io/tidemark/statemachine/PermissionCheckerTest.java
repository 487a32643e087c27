package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestAuthCommands.enable;
import static io.tidemark.statemachine.testing.TestAuthCommands.grant;
import static io.tidemark.statemachine.testing.TestAuthCommands.grantRole;
import static io.tidemark.statemachine.testing.TestAuthCommands.revoke;
import static io.tidemark.statemachine.testing.TestAuthCommands.roleAdd;
import static io.tidemark.statemachine.testing.TestAuthCommands.roleDelete;
import static io.tidemark.statemachine.testing.TestAuthCommands.userAdd;
import static io.tidemark.statemachine.testing.TestRequests.OPEN_END;
import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.exists;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.LeaseKeyLookup;
import io.tidemark.statemachine.auth.PermissionChecker;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.testing.TestAuthCommands;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests permission checks. User u can read [a, c), write [b, d) and read all keys from x onwards.
 * Lease 1 has keys b and c, lease 2 has key a, and lease 3 has key z.
 */
final class PermissionCheckerTest {
  private static final LeaseKeyLookup LEASES =
      (lease, predicate) ->
          (switch ((int) lease) {
                case 1 -> List.of(bytes("b"), bytes("c"));
                case 2 -> List.of(bytes("a"));
                case 3 -> List.of(bytes("z"));
                default -> List.<ByteString>of();
              })
              .stream().allMatch(predicate);

  private final StateMachineFixture fixture = new StateMachineFixture();

  @BeforeEach
  void setUpUsers() {
    applyOk(userAdd("root", "h"), grantRole("root", "root"), userAdd("u", "h"), roleAdd("r"));
    applyOk(roleAdd("w"), grantRole("u", "r"), grantRole("u", "w"));
    applyOk(
        grant("r", Permission.Type.READ, "a", "b"),
        grant("w", Permission.Type.READ, "b", "c"),
        grant("w", Permission.Type.WRITE, "b", "d"),
        grant("r", Permission.Type.READ, "x", OPEN_END),
        enable());
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private void applyOk(Command... commands) {
    for (Command command : commands) {
      StateMachineFixture.parse(fixture.apply(command).results().get(0), bytes -> bytes);
    }
  }

  private long revision() {
    return fixture.authStore().state().revision();
  }

  private PermissionChecker checkerFor(String user) {
    return new PermissionChecker(
        fixture.authStore().state(), new AuthInfo(user, user.isEmpty() ? 0 : revision()), LEASES);
  }

  private Command asUser(String user, Command command) {
    return command.withUser(new AuthInfo(user, revision()));
  }

  private static void assertDenied(@Nullable EtcdError error) {
    assertEquals(EtcdError.PERMISSION_DENIED, error);
  }

  @Test
  void aRangeMustLieInTheUnionOfAllRoles() {
    PermissionChecker user = checkerFor("u");
    assertNull(user.checkRange(range("a")));
    assertNull(user.checkRange(range("b\0z")));
    assertNull(user.checkRange(range("a", "c")), "adjacent permissions are merged");
    assertDenied(user.checkRange(range("a", "c\0")));
    assertDenied(user.checkRange(range("c")));
    assertDenied(user.checkRange(range("A", "b")));
    assertDenied(user.checkRange(range("a", OPEN_END)));
  }

  @Test
  void revokingPermissionLeavesOtherPermissionsIntact() {
    assertNull(checkerFor("u").checkRange(range("a")));
    applyOk(asUser("root", revoke("r", "a", "b")));
    assertDenied(checkerFor("u").checkRange(range("a")));
    assertNull(
        checkerFor("u").checkRange(range("b")), "another role's adjacent permission remains");
    assertNull(
        checkerFor("u").checkRange(range("x", OPEN_END)), "the role's other permission remains");
    fixture.reopen();
    assertDenied(checkerFor("u").checkRange(range("a")));
    assertNull(checkerFor("u").checkRange(range("x", OPEN_END)));
  }

  @Test
  void openEndedRangeNeedsOpenEndedPermission() {
    assertNull(checkerFor("u").checkRange(range("x", OPEN_END)));
    assertNull(checkerFor("u").checkRange(range("y", OPEN_END)));
    assertNull(checkerFor("u").checkRange(range("y", "z")));
    assertDenied(checkerFor("u").checkRange(range("w", OPEN_END)));
    assertDenied(checkerFor("u").checkDeleteRange(delete("b", OPEN_END)));
  }

  @Test
  void prevKvNeedsReadPermission() {
    PutRequest onC = put("c", "v");
    assertNull(checkerFor("u").checkPut(onC));
    assertDenied(checkerFor("u").checkPut(onC.toBuilder().setPrevKv(true).build()));
    assertNull(checkerFor("u").checkPut(put("b", "v").toBuilder().setPrevKv(true).build()));
    DeleteRangeRequest all = delete("b", "d");
    assertNull(checkerFor("u").checkDeleteRange(all));
    assertDenied(checkerFor("u").checkDeleteRange(all.toBuilder().setPrevKv(true).build()));
    assertNull(checkerFor("u").checkDeleteRange(delete("b").toBuilder().setPrevKv(true).build()));
    assertDenied(checkerFor("u").checkPut(put("a", "v")));
    assertDenied(checkerFor("u").checkDeleteRange(delete("a", "d")));
  }

  @Test
  void attachingToLeaseNeedsWritePermissionOnItsKeys() {
    assertNull(checkerFor("u").checkPut(put("b", "v").toBuilder().setLease(1).build()));
    assertDenied(checkerFor("u").checkPut(put("b", "v").toBuilder().setLease(2).build()));
    assertNull(checkerFor("u").checkPut(put("b", "v").toBuilder().setLease(99).build()));
    assertNull(checkerFor("root").checkPut(put("b", "v").toBuilder().setLease(2).build()));
  }

  @Test
  void leaseAccessNeedsPermissionOnAttachedKeys() {
    assertNull(checkerFor("u").checkLeaseWrite(1));
    assertDenied(checkerFor("u").checkLeaseWrite(2));
    assertNull(checkerFor("u").checkLeaseWrite(99));
    assertNull(checkerFor("u").checkLeaseRead(2));
    assertNull(checkerFor("u").checkLeaseRead(3));
    assertDenied(checkerFor("u").checkLeaseRead(1));
    assertNull(checkerFor("root").checkLeaseWrite(2));
    assertNull(checkerFor("root").checkLeaseRead(1));
    assertEquals(EtcdError.USER_EMPTY, checkerFor("").checkLeaseWrite(99));
    assertEquals(EtcdError.USER_EMPTY, checkerFor("").checkLeaseRead(99));
  }

  @Test
  void txnNeedsPermissionForBothBranchesAtEveryDepth() {
    TxnRequest permitted =
        txn(List.of(exists("a")), List.of(op(put("b", ""))), List.of(op(range("x"))));
    assertNull(checkerFor("u").checkTxn(permitted));
    List<TxnRequest> forbidden = new ArrayList<>();
    forbidden.add(permitted.toBuilder().addCompare(exists("c")).build());
    forbidden.add(
        permitted.toBuilder()
            .addCompare(Compare.newBuilder(exists("a")).setRangeEnd(bytes(OPEN_END)).build())
            .build());
    forbidden.add(permitted.toBuilder().addSuccess(op(put("a", ""))).build());
    forbidden.add(permitted.toBuilder().addFailure(op(put("a", ""))).build());
    forbidden.add(permitted.toBuilder().addFailure(op(range("c"))).build());
    forbidden.add(permitted.toBuilder().addSuccess(op(delete("b", OPEN_END))).build());
    forbidden.add(
        permitted.toBuilder()
            .addSuccess(op(put("c", "").toBuilder().setPrevKv(true).build()))
            .build());
    forbidden.add(
        permitted.toBuilder().addSuccess(op(put("b", "").toBuilder().setLease(2).build())).build());
    for (TxnRequest request : List.copyOf(forbidden)) {
      forbidden.add(txn(op(txn(op(request)))));
      forbidden.add(txn(List.of(), List.of(), List.of(op(request))));
    }
    for (TxnRequest request : forbidden) {
      assertDenied(checkerFor("u").checkTxn(request));
      assertNull(checkerFor("root").checkTxn(request));
      assertEquals(EtcdError.USER_EMPTY, checkerFor("").checkTxn(request));
    }
  }

  /** An empty transaction can still be large, and is written to the log unless it is read-only. */
  @Test
  void emptyTxnNeedsAuthenticatedUser() {
    for (TxnRequest emptyTxn :
        List.of(txn(), txn(op(txn())), txn(RequestOp.getDefaultInstance()))) {
      assertEquals(EtcdError.USER_EMPTY, checkerFor("").checkTxn(emptyTxn));
      assertNull(checkerFor("u").checkTxn(emptyTxn));
    }
  }

  @Test
  void oldAuthRevisionPrecedesPermissionDenied() {
    PermissionChecker old =
        new PermissionChecker(
            fixture.authStore().state(), new AuthInfo("u", revision() - 1), LeaseKeyLookup.NONE);
    assertEquals(EtcdError.AUTH_OLD_REVISION, old.checkRange(range("a")));
    assertEquals(EtcdError.AUTH_OLD_REVISION, old.checkRange(range("zzz")));
    assertDenied(old.checkAdmin());
    PermissionChecker oldRoot =
        new PermissionChecker(
            fixture.authStore().state(), new AuthInfo("root", revision() - 1), LeaseKeyLookup.NONE);
    assertEquals(EtcdError.AUTH_OLD_REVISION, oldRoot.checkRange(range("a")));
    assertNull(oldRoot.checkAdmin(), "admin checks use the role and ignore the auth revision");
  }

  /** A JWT can outlive a restore from backup, which rolls the auth revision back. */
  @Test
  void futureAuthRevisionCannotRead() {
    for (String user : List.of("u", "root")) {
      PermissionChecker ahead =
          new PermissionChecker(
              fixture.authStore().state(), new AuthInfo(user, revision() + 1), LeaseKeyLookup.NONE);
      assertEquals(EtcdError.AUTH_OLD_REVISION, ahead.checkRange(range("a")));
      assertEquals(EtcdError.AUTH_OLD_REVISION, ahead.checkRead(bytes("b"), bytes("c")));
      assertNull(ahead.checkWrite(bytes("b"), bytes("c")), "as in etcd");
    }
  }

  @Test
  void onlyTheRootRoleIsAdmin() {
    assertNull(checkerFor("root").checkAdmin());
    assertDenied(checkerFor("u").checkAdmin());
    assertDenied(checkerFor("nobody").checkAdmin());
    assertEquals(EtcdError.USER_EMPTY, checkerFor("").checkAdmin());
    assertNull(checkerFor("u").checkAuthenticated());
    assertEquals(EtcdError.USER_EMPTY, checkerFor("").checkAuthenticated());
    assertNull(checkerFor("u").checkUserGet("u"));
    assertDenied(checkerFor("u").checkUserGet("root"));
    assertEquals(EtcdError.USER_EMPTY, checkerFor("").checkUserGet(""));
    assertNull(checkerFor("u").checkRoleGet("r"));
    assertDenied(checkerFor("u").checkRoleGet("root"));
    assertEquals(EtcdError.USER_EMPTY, checkerFor("").checkRoleGet("r"));
  }

  @Test
  void permissionsAreCheckedAtApplyTime() {
    Command write = asUser("u", Command.put(put("b", "1")));
    applyOk(write);
    Command later = asUser("u", Command.put(put("b", "2")));
    AppliedEntry entry = fixture.apply(asUser("root", roleDelete("w")), later);
    assertEquals(EtcdError.AUTH_OLD_REVISION, StateMachineFixture.error(entry.results().get(1)));
    assertEquals(
        EtcdError.PERMISSION_DENIED,
        fixture.applyExpectingError(asUser("u", Command.put(put("b", "3")))));
    assertEquals(EtcdError.USER_EMPTY, fixture.applyExpectingError(Command.put(put("b", "4"))));
    assertEquals(
        EtcdError.PERMISSION_DENIED,
        fixture.applyExpectingError(asUser("u", TestAuthCommands.disable())));
    assertEquals(EtcdError.USER_EMPTY, fixture.applyExpectingError(TestAuthCommands.disable()));
    assertEquals(EtcdError.USER_EMPTY, fixture.applyExpectingError(enable()));
    assertEquals(
        EtcdError.PERMISSION_DENIED,
        fixture.applyExpectingError(
            asUser("u", Command.of(m -> m.setCompact(TestRequests.compact(1))))));
    try (ReadView view = fixture.store().view()) {
      var kv = view.get(bytes("b"), 0);
      assertEquals("1", kv == null ? null : kv.getValue().toStringUtf8());
    }
  }

  @Test
  void authEnableAppliesToLaterCommandsOfSameEntry() {
    applyOk(asUser("root", TestAuthCommands.disable()));
    AppliedEntry entry =
        fixture.apply(Command.put(put("k", "1")), enable(), Command.put(put("k", "2")));
    assertEquals(1, entry.batches().size());
    assertEquals(EtcdError.USER_EMPTY, StateMachineFixture.error(entry.results().get(2)));
  }
}
