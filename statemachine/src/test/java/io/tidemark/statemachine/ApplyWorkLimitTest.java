package io.tidemark.statemachine;

import static io.tidemark.api.errors.EtcdError.LEASE_CHECK_TOO_LARGE;
import static io.tidemark.api.errors.EtcdError.TOO_MANY_REQUESTS;
import static io.tidemark.api.errors.EtcdError.TXN_SCANS_TOO_MUCH;
import static io.tidemark.api.etcdserverpb.Compare.CompareTarget.VALUE;
import static io.tidemark.api.etcdserverpb.Compare.CompareTarget.VERSION;
import static io.tidemark.statemachine.ApplyCorpusCommands.attach;
import static io.tidemark.statemachine.ApplyCorpusCommands.grantLease;
import static io.tidemark.statemachine.ApplyCorpusCommands.remove;
import static io.tidemark.statemachine.ApplyCorpusCommands.revokeLease;
import static io.tidemark.statemachine.ApplyCorpusCommands.write;
import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.exists;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.kv.KvReader;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Applies each expensive shape of command under a lowered limit, on two different members. */
@Tag("slow")
final class ApplyWorkLimitTest {
  private static final int LIMIT = 20_000;
  private static final int KEYS = 1_000;
  private static final String OK = "ok";

  private final StateMachineFixture responding = new StateMachineFixture(levels());
  private final StateMachineFixture other = new StateMachineFixture(levels());

  private static SupportedLevels levels() {
    FeatureLevel real = FeatureLevel.BASELINE;
    ApplyLimits limits = real.limits();
    ApplyLimits lowered =
        new ApplyLimits(
            limits.maxResponseBytes(),
            limits.maxSupersededBytes(),
            limits.maxKeptValueBytes(),
            LIMIT,
            limits.maxExpiredKeys(),
            limits.maxStoredResultBytes(),
            limits.maxLeaseTtlSeconds(),
            limits.maxOperations(),
            limits.maxVisitedKeys());
    return new SupportedLevels(
        List.of(new FeatureLevel(real.number(), real.release(), real.commandKinds(), lowered)));
  }

  @BeforeEach
  void grantTheLease() {
    apply(grantLease(1, 60));
  }

  @AfterEach
  void close() {
    responding.close();
    other.close();
  }

  /** Returns the outcomes, after asserting that both members have the same. */
  private List<Object> apply(Command... commands) {
    List<Object> outcomes = outcomes(responding.apply(commands).results());
    assertEquals(outcomes, outcomes(other.applyWithoutResponding(commands)));
    return outcomes;
  }

  private static List<Object> outcomes(List<CommandResult> results) {
    return results.stream()
        .<Object>map(
            result -> result instanceof CommandResult.Rejected rejected ? rejected.error() : OK)
        .toList();
  }

  private void fill(String prefix, int keys) {
    apply(IntStream.range(0, keys).mapToObj(n -> attach(prefix + n, 1)).toArray(Command[]::new));
  }

  private static Command putAnd(RequestOp operation, int times) {
    return Command.txn(
        txn(
            op(put("p", "v")),
            op(txn(List.of(), Collections.nCopies(times, operation), List.of()))));
  }

  private static RangeRequest.Builder prefix(String prefix) {
    return range(prefix, prefix + "~").toBuilder();
  }

  private static RequestOp compare(String key, String rangeEnd, Compare.CompareTarget target) {
    Compare compare =
        exists(key).toBuilder().setRangeEnd(bytes(rangeEnd)).setTarget(target).build();
    return op(txn(List.of(compare), List.of(), List.of()));
  }

  private static List<RangeRequest.Builder> expensiveRanges() {
    return List.of(
        prefix("k"),
        prefix("k").setLimit(1),
        prefix("k").setCountOnly(true),
        prefix("wide").setCountOnly(true),
        prefix("k").setMinModRevision(1L << 40),
        prefix("k").setLimit(1).setSortOrder(RangeRequest.SortOrder.DESCEND),
        prefix("k").setLimit(1).setRevision(1),
        prefix("k").setCountOnly(true).setRevision(1),
        prefix("deleted").setRevision(1),
        prefix("deleted")
            .setLimit(1)
            .setRevision(KEYS)
            .setSortOrder(RangeRequest.SortOrder.DESCEND),
        prefix("versions").setRevision(1),
        range("large").toBuilder().setCountOnly(true),
        range("large").toBuilder().setKeysOnly(true),
        prefix("large").setKeysOnly(true).setSortTarget(RangeRequest.SortTarget.VALUE));
  }

  @Test
  void ofAllRepeatedOperationsOnlyComparesReachTheLimit() throws Exception {
    List.of("deleted", "k", "x").forEach(prefix -> fill(prefix, KEYS));
    for (int version = 0; version < 12; version++) {
      fill("versions", 100);
    }
    apply(remove(delete("deleted", "e")), write("large", "v".repeat(1 << 20)));
    fill("wide" + "w".repeat(60_000), 10);
    other.reopen();
    for (RequestOp compare :
        List.of(
            compare("large", "", VALUE),
            compare("large", "m", VALUE),
            compare("k", "l", VERSION),
            compare("wide", "x", VERSION))) {
      long revision = other.store().revision();
      assertEquals(List.of(TXN_SCANS_TOO_MUCH), apply(putAnd(compare, 40)));
      assertEquals(revision, other.store().revision());
      assertEquals(List.of(OK), apply(putAnd(compare, 1)));
    }
    for (RangeRequest.Builder range : expensiveRanges()) {
      Command command = putAnd(op(range.build()), 25);
      TxnResponse ranges =
          responding.txn(command.toMessage().getTxn()).getResponses(1).getResponseTxn();
      assertEquals(List.of(OK), outcomes(other.applyWithoutResponding(command)));
      try (ReadView view = other.store().view()) {
        assertEquals(
            Collections.nCopies(
                25, RangeResponse.parseFrom(KvReader.rangeResponse(view, range.build()))),
            ranges.getResponsesList().stream().map(ResponseOp::getResponseRange).toList(),
            range::toString);
      }
    }
    for (RequestOp operation :
        List.of(
            compare("large", "", VERSION),
            op(delete("k", "l")),
            op(delete("x", "y").toBuilder().setPrevKv(true).build()))) {
      assertEquals(List.of(OK), apply(putAnd(operation, 25)), operation::toString);
    }
  }

  @Test
  void commandsBelowTheLimitDoNotAddUpInOneEntry() {
    fill("k", KEYS);
    apply(write("large", "v".repeat(1 << 20)));
    for (RequestOp read : List.of(compare("k", "l", VERSION), compare("large", "", VALUE))) {
      Command command = putAnd(read, 18);
      assertEquals(List.of(OK, TOO_MANY_REQUESTS, OK), apply(command, command, write("a", "")));
      assertEquals(
          List.of(TXN_SCANS_TOO_MUCH, TOO_MANY_REQUESTS), apply(putAnd(read, 21), command));
    }
  }

  @Test
  void aDeletionOfAnySizeSucceeds() {
    fill("k", LIMIT + 1);
    assertEquals(List.of(OK), apply(putAnd(op(delete("k", "l")), 1)));
  }

  @Test
  void permissionChecksAreLimitedButALeaseOfAnySizeCanBeRevoked() {
    fill("k", LIMIT / 2);
    for (String name : List.of("root", "app")) {
      apply(
          Command.of(m -> m.setRoleAdd(AuthRoleAddRequest.newBuilder().setName(name).build())),
          Command.of(m -> m.setUserAdd(AuthUserAddRequest.newBuilder().setName(name).build())),
          Command.of(m ->
              m.setUserGrantRole(
                  AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build())));
    }
    Permission.Builder permission =
        Permission.newBuilder()
            .setPermType(Permission.Type.WRITE)
            .setKey(bytes("a"))
            .setRangeEnd(bytes("z"));
    apply(
        Command.of(m ->
            m.setRoleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                    .setName("app")
                    .setPerm(permission)
                    .build())),
        Command.of(m -> m.setAuthEnable(AuthEnableRequest.getDefaultInstance())));
    Command put = as("app", attach("a", 1));
    assertEquals(List.of(OK, TOO_MANY_REQUESTS), apply(put, put));

    apply(
        IntStream.range(0, LIMIT / 2)
            .mapToObj(n -> as("root", attach("l" + n, 1)))
            .toArray(Command[]::new));
    assertEquals(List.of(LEASE_CHECK_TOO_LARGE), apply(put));
    assertEquals(List.of(OK), apply(as("app", revokeLease(1))));
  }

  private Command as(String user, Command command) {
    return command.withUser(new AuthInfo(user, other.authStore().state().revision()));
  }

  @Test
  void aReadOnlyTransactionEndsWithItsCall() {
    other.apply(Command.put(put("k", "v")));
    Compare all = exists("k").toBuilder().setRangeEnd(bytes("l")).build();
    for (RequestOp read :
        List.of(
            op(range("k", "l")),
            op(txn(List.of(all), List.of(), List.of())),
            op(txn(List.of(exists("k")), List.of(), List.of())))) {
      AtomicInteger reads = new AtomicInteger();
      try (ReadView view = other.store().view()) {
        assertThrows(
            CancellationException.class,
            () ->
                KvReader.readOnlyTxn(
                    view,
                    txn(read, read, read),
                    new KvCounters(),
                    () -> reads.incrementAndGet() > 1));
      }
      assertEquals(2, reads.get());
    }
  }
}
