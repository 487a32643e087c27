package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.exists;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.rangeAt;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Applies commands that touch many keys on a member that responds and on one that does not. */
@Tag("slow")
final class ScanApplyTest {
  private static final BatchId ID = new BatchId(9, 1, 1);
  private static final Command PUT = Command.put(put("p", "v"));

  private final StateMachineFixture responding = new StateMachineFixture();
  private final StateMachineFixture other = new StateMachineFixture();

  @AfterEach
  void close() {
    responding.close();
    other.close();
  }

  private void fill() {
    for (StateMachineFixture member : List.of(responding, other)) {
      member.apply(
          Command.of(
              m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build())));
      member.apply(
          IntStream.range(0, (int) FeatureLevel.BASELINE.limits().maxVisitedKeys())
              .<Command>mapToObj(
                  n -> Command.put(put("k" + n, "v").toBuilder().setLease(7).build()))
              .toList());
    }
  }

  private List<CommandResult> apply(StateMachineFixture member, Command... commands) {
    return member == responding
        ? member.applyWithId(ID, List.of(commands)).results()
        : member.applyWithoutResponding(ID, List.of(commands)).results();
  }

  private static Optional<List<CommandResult>> storedResults(StateMachineFixture member) {
    try (ReadView view = member.store().view()) {
      return ProposalDeduplicator.results(view, ID);
    }
  }

  private static int responseBytes(List<CommandResult> results) {
    return assertInstanceOf(CommandResult.Success.class, results.get(0)).response().size();
  }

  static Stream<Command> rangeResponses() {
    return Stream.of(
        Command.txn(txn(op(put("a", "v")), op(range("k1", "k11")))),
        Command.txn(txn(op(txn(op(put("a", "v")), op(range("k1", "k11")))))),
        Command.deleteRange(delete("k1", "k11").toBuilder().setPrevKv(true).build()));
  }

  @ParameterizedTest
  @MethodSource("rangeResponses")
  void onlyTheRespondingMemberComputesRangeResponses(Command command) {
    fill();
    assertTrue(responseBytes(apply(responding, command)) > 1000);
    List<CommandResult> incomplete = apply(other, command);
    assertTrue(responseBytes(incomplete) < 100);
    assertEquals(responding.store().revision(), other.store().revision());
    assertEquals(Optional.of(incomplete), storedResults(responding));
    assertEquals(Optional.of(incomplete), storedResults(other));
  }

  @Test
  void singleKeyResponsesAndErrorsAreTheSameOnEveryMember() {
    fill();
    Command get = Command.txn(txn(op(put("a", "v")), op(range("k1"))));
    Command future =
        Command.txn(
            txn(
                op(put("b", "v")),
                op(rangeAt("k", 1 << 20).toBuilder().setRangeEnd(bytes("l")).build())));
    List<CommandResult> results = apply(responding, get, future);
    assertEquals(EtcdError.FUTURE_REV, StateMachineFixture.error(results.get(1)));
    assertEquals(results, apply(other, get, future));
    assertEquals(Optional.of(results), storedResults(other));
  }

  @Test
  void respondingMemberReturnsTheResultOfALongSearch() throws Exception {
    fill();
    RangeRequest last =
        range("k", "l").toBuilder()
            .setLimit(1)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .build();
    Command search = Command.txn(txn(op(put("a", "v")), op(last), op(last)));
    TxnResponse response =
        TxnResponse.parseFrom(
            assertInstanceOf(CommandResult.Success.class, apply(responding, search).get(0))
                .response());
    for (int i = 1; i <= 2; i++) {
      assertEquals(bytes("k999"), response.getResponses(i).getResponseRange().getKvs(0).getKey());
    }
    assertEquals(34, responseBytes(apply(other, search)), "the headers and the outcome");
    assertEquals(responding.store().revision(), other.store().revision());
  }

  @ParameterizedTest
  @CsvSource({
    "k, l, VERSION, false",
    "big, '', VALUE, false",
    "big, '', VERSION, true",
    "k1, '', VALUE, true"
  })
  void comparesOfATransactionAreLimited(
      String key, String rangeEnd, Compare.CompareTarget target, boolean succeeds) {
    fill();
    responding.apply(Command.put(put("big", "v".repeat(2 << 20))));
    TxnRequest.Builder nested = TxnRequest.newBuilder();
    TxnRequest.Builder all = txn(op(put("a", "v"))).toBuilder();
    for (int i = 0; i < 23; i++) {
      nested.addCompare(exists(key).toBuilder().setTarget(target).setRangeEnd(bytes(rangeEnd)));
    }
    for (int i = 0; i < 23; i++) {
      all.addSuccess(op(nested.build()));
    }
    long revision = responding.store().revision();

    CommandResult result = apply(responding, Command.txn(all.build())).get(0);

    assertEquals(succeeds ? revision + 1 : revision, responding.store().revision());
    if (!succeeds) {
      assertEquals(EtcdError.TXN_SCANS_TOO_MUCH, StateMachineFixture.error(result));
    }
  }

  @Test
  void rangesDoNotEndTheScansOfAnEntry() {
    fill();
    Command list = Command.txn(txn(op(put("a", "v")), op(range("k", "l"))));

    for (CommandResult result : apply(other, list, list, Command.deleteRange(delete("k", "l")))) {
      assertInstanceOf(CommandResult.Success.class, result);
    }
  }

  static Stream<Command> longScans() {
    return Stream.of(
        Command.txn(
            txn(
                List.of(exists("k").toBuilder().setRangeEnd(bytes("l")).build()),
                List.of(op(put("a", "v"))),
                List.of())),
        Command.deleteRange(delete("k", "l")),
        Command.of(m -> m.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(7).build())));
  }

  @ParameterizedTest
  @MethodSource("longScans")
  void aLongScanIsTheLastScanOfItsEntry(Command scan) {
    fill();
    for (StateMachineFixture member : List.of(responding, other)) {
      List<CommandResult> results = apply(member, scan, scan, PUT);
      assertInstanceOf(CommandResult.Success.class, results.get(0));
      assertEquals(EtcdError.TOO_MANY_REQUESTS, StateMachineFixture.error(results.get(1)));
      assertInstanceOf(CommandResult.Success.class, results.get(2));
    }
  }
}
