package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.OPEN_END;
import static io.tidemark.statemachine.testing.TestRequests.absent;
import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.exists;
import static io.tidemark.statemachine.testing.TestRequests.lastChange;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.rangeAt;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class TxnApplyTest {
  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  private static long revision(ResponseOp op) {
    return switch (op.getResponseCase()) {
      case RESPONSE_RANGE -> op.getResponseRange().getHeader().getRevision();
      case RESPONSE_PUT -> op.getResponsePut().getHeader().getRevision();
      case RESPONSE_DELETE_RANGE -> op.getResponseDeleteRange().getHeader().getRevision();
      case RESPONSE_TXN, RESPONSE_NOT_SET -> throw new AssertionError("no revision in " + op);
    };
  }

  private static List<Long> revisions(TxnResponse response) {
    return response.getResponsesList().stream().map(TxnApplyTest::revision).toList();
  }

  private static List<String> values(ResponseOp op) {
    return op.getResponseRange().getKvsList().stream()
        .map(kv -> kv.getValue().toStringUtf8())
        .toList();
  }

  /**
   * The result must not depend on where entries end, nor on the progress of physical compaction.
   */
  @Test
  void lastChangeSeesEveryDeletionAfterTheCompactRevision() throws Exception {
    Random random = new Random(Long.getLong("seed", 1));
    Map<String, Long> changedAt = new HashMap<>();
    Set<String> existing = new HashSet<>();
    long revision = 1;
    long compacted = 0;
    for (int entry = 0; entry < 300; entry++) {
      List<Command> commands = new ArrayList<>();
      List<Integer> checks = new ArrayList<>();
      for (int step = random.nextInt(4); step >= 0; step--) {
        String key = List.of("a", "a\0", "z").get(random.nextInt(3));
        int kind = random.nextInt(8);
        if (kind < 2) {
          commands.add(Command.txn(txn(op(put(key, "v")))));
          existing.add(key);
          changedAt.put(key, ++revision);
        } else if (kind < 5 && existing.remove(key)) {
          commands.add(Command.txn(txn(op(delete(key)))));
          changedAt.put(key, ++revision);
        } else if (kind == 5) {
          commands.add(Command.txn(txn(op(put("z", "v")), op(delete("z", OPEN_END)))));
          revision++;
          if (existing.remove("z")) {
            changedAt.put("z", revision);
          }
        } else if (kind == 6 && revision > compacted) {
          compacted += 1 + random.nextInt((int) (revision - compacted));
          var compaction = CompactionRequest.newBuilder().setRevision(compacted);
          commands.add(Command.of(m -> m.setCompact(compaction)));
        }
        long last = changedAt.getOrDefault(key, 0L);
        long expected = existing.contains(key) || last > compacted ? last : 0;
        checks.add(commands.size());
        commands.add(
            Command.txn(TxnRequest.newBuilder().addCompare(lastChange(key, expected)).build()));
      }
      List<CommandResult> results = fixture.apply(commands).results();
      for (int check : checks) {
        assertTrue(
            StateMachineFixture.parse(results.get(check), TxnResponse::parseFrom).getSucceeded(),
            () -> check + " of " + commands);
      }
      if (entry % 20 == 19 && compacted > 0) {
        fixture.store().physicalCompaction(compacted).get(60, TimeUnit.SECONDS);
      }
    }
  }

  private EtcdError txnError(TxnRequest request) {
    return fixture.applyExpectingError(Command.txn(request));
  }

  @Test
  void respondsWithMoreThanAnEntryMayHold() {
    String stored = "s".repeat(1 << 20);
    String own = "o".repeat(1 << 20);
    fixture.put("large", stored);
    List<RequestOp> reads = new ArrayList<>(List.of(op(put("k", own))));
    reads.addAll(Collections.nCopies(10, op(range("large"))));
    reads.addAll(Collections.nCopies(10, op(range("k"))));
    TxnResponse response = fixture.txn(txn(reads.toArray(RequestOp[]::new)));
    for (int i = 1; i <= 20; i++) {
      assertEquals(List.of(i <= 10 ? stored : own), values(response.getResponses(i)));
    }
  }

  @Test
  void sortsByValuesThatDoNotFitIntoMemoryTogether() {
    String sorted = "mlkjihgfedcba";
    for (char key : sorted.toCharArray()) {
      fixture.put("large" + key, "v".repeat(1_400_000) + (char) ('a' + 'z' - key));
    }
    RangeRequest byValue =
        range("large", OPEN_END).toBuilder()
            .setKeysOnly(true)
            .setSortTarget(RangeRequest.SortTarget.VALUE)
            .build();
    TxnResponse response = fixture.txn(txn(op(put("k", "1")), op(byValue)));
    assertEquals(
        sorted.chars().mapToObj(key -> bytes("large" + (char) key)).toList(),
        response.getResponses(1).getResponseRange().getKvsList().stream()
            .map(KeyValue::getKey)
            .toList());
  }

  /** All responses of an entry stay in memory until its transaction commits. */
  @Test
  void commandsOfOneEntryShareResponseBudget() {
    fixture.put("k", "v".repeat(400_000));
    Command request = Command.txn(txn(op(put("other", "")), op(range("k"))));

    List<CommandResult> results =
        fixture.applyWithoutResponding(request, request, request, request);

    for (int i = 0; i < 4; i++) {
      CommandResult.Success result = (CommandResult.Success) results.get(i);
      assertEquals(i + 3, result.revision());
      assertEquals(i < 2, result.complete());
      assertEquals(i < 2 ? 1 : 0, result.response().size() / 400_000);
    }
  }

  /** The request is tiny, but its puts hold the stored values. */
  @Test
  void limitsValuesKeptByIgnoreValue() {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    for (int key = 0; key < 6; key++) {
      fixture.put("k" + key, "v".repeat(1 << 20));
      request.addSuccess(op(put("k" + key, "").toBuilder().setIgnoreValue(true).build()));
    }
    assertEquals(EtcdError.TXN_KEEPS_TOO_MUCH, txnError(request.build()));
    assertEquals(5, fixture.txn(request.removeSuccess(0).build()).getResponsesCount());
  }

  /** Overwritten values are moved to the history in the same write batch. */
  @Test
  void entryEndsAfterReplacing4MiB() {
    String large = "v".repeat(1 << 20);
    fixture.put("k", large);
    List<CommandResult> results =
        fixture.apply(Collections.nCopies(5, Command.put(put("k", large)))).results();
    assertEquals(6, ((CommandResult.Success) results.get(3)).revision());
    assertEquals(EtcdError.TOO_MANY_REQUESTS, StateMachineFixture.error(results.get(4)));
  }

  /** etcd's duplicate key check allows a put into the range of an open-ended deletion. */
  @Test
  void transactionReadsAndPutsAfterDeferredDeletion() {
    for (int key = 15; key < 30; key++) {
      fixture.put("k" + key, "v".repeat(1 << 20));
    }
    TxnRequest request =
        txn(
            op(delete("k", OPEN_END)),
            op(txn(op(put("k27", "again")))),
            op(range("k", OPEN_END)),
            op(delete("k28")));
    List<CommandResult> results =
        fixture.apply(Command.txn(request), Command.put(put("k29", ""))).results();
    TxnResponse response = StateMachineFixture.parse(results.get(0), TxnResponse::parseFrom);
    assertEquals(15, response.getResponses(0).getResponseDeleteRange().getDeleted());
    KeyValue again =
        KeyValue.newBuilder()
            .setKey(bytes("k27"))
            .setValue(bytes("again"))
            .setCreateRevision(17)
            .setModRevision(17)
            .setVersion(1)
            .build();
    assertEquals(List.of(again), response.getResponses(2).getResponseRange().getKvsList());
    assertEquals(0, response.getResponses(3).getResponseDeleteRange().getDeleted());
    assertEquals(EtcdError.TOO_MANY_REQUESTS, StateMachineFixture.error(results.get(1)));
    DeleteRangeRequest deleteRemaining = delete("k", OPEN_END).toBuilder().setPrevKv(true).build();
    assertEquals(List.of(again), fixture.delete(deleteRemaining).getPrevKvsList());
  }

  @Test
  void createIfAbsent() {
    TxnRequest create =
        txn(List.of(absent("k")), List.of(op(put("k", "1"))), List.of(op(range("k"))));
    TxnResponse created = fixture.txn(create);
    assertTrue(created.getSucceeded());
    assertEquals(header(2), created.getHeader());
    assertEquals(List.of(2L), revisions(created));
    TxnResponse lost = fixture.txn(create);
    assertFalse(lost.getSucceeded());
    assertEquals(header(2), lost.getHeader());
    assertEquals(List.of("1"), values(lost.getResponses(0)));
    assertEquals(2, fixture.store().revision());
  }

  @Test
  void anEmptyTransactionChangesNothing() {
    assertEquals(
        TxnResponse.newBuilder().setHeader(header(1)).setSucceeded(true).build(),
        fixture.txn(txn()));
    assertEquals(List.of(), fixture.published());
    assertEquals(header(2), fixture.put("k", "v").getHeader());
  }

  @Test
  void eachOperationReportsRevisionAfterIt() {
    TxnResponse response =
        fixture.txn(
            txn(
                op(range("k")),
                op(delete("x")),
                op(put("k", "1")),
                op(delete("y")),
                op(range("k"))));
    assertEquals(List.of(1L, 1L, 2L, 2L, 2L), revisions(response));
    assertEquals(header(2), response.getHeader());
  }

  @Test
  void readsSeeEarlierWritesAndPastRevisionsDoNot() {
    fixture.put("a", "old");
    TxnResponse response =
        fixture.txn(
            txn(
                op(range("a", OPEN_END)),
                op(put("a", "new")),
                op(put("b", "new")),
                op(range("a", OPEN_END)),
                op(rangeAt("a", 2)),
                op(delete("c", OPEN_END)),
                op(range("a").toBuilder().setRevision(-1).build())));
    assertEquals(List.of("old"), values(response.getResponses(0)));
    assertEquals(List.of("new", "new"), values(response.getResponses(3)));
    assertEquals(List.of("old"), values(response.getResponses(4)));
    assertEquals(List.of("new"), values(response.getResponses(6)));
    assertEquals(List.of(2L, 3L, 3L, 3L, 3L, 3L, 3L), revisions(response));
    assertEquals(header(3), response.getHeader());
  }

  @Test
  void nestedHeadersArePresentAndEmpty() {
    TxnResponse response = fixture.txn(txn(op(txn(op(put("k", "1")), op(txn())))));
    TxnResponse nested = response.getResponses(0).getResponseTxn();
    assertTrue(nested.hasHeader());
    assertEquals(ResponseHeader.getDefaultInstance(), nested.getHeader());
    assertEquals(header(2), nested.getResponses(0).getResponsePut().getHeader());
    TxnResponse innermost = nested.getResponses(1).getResponseTxn();
    assertTrue(innermost.hasHeader());
    assertTrue(innermost.getSucceeded());
  }

  @Test
  void allComparesAreEvaluatedBeforeFirstWrite() {
    TxnResponse response =
        fixture.txn(
            txn(
                op(put("k", "1")),
                op(
                    txn(
                        List.of(exists("k")),
                        List.of(op(put("then", ""))),
                        List.of(op(put("else", "")))))));
    assertFalse(response.getResponses(1).getResponseTxn().getSucceeded());
    assertEquals(
        List.of("k", "else"),
        fixture.published().get(0).changes().stream()
            .map(change -> change.current().getKey().toStringUtf8())
            .toList());
  }

  @Test
  void errorInChosenBranchRejectsWholeTxn() {
    fixture.put("k", "1");
    fixture.put("k", "2");
    fixture.compact(3);
    PutRequest leased = put("n", "").toBuilder().setLease(4).build();
    PutRequest ignoreValuePut = put("n", "").toBuilder().setIgnoreValue(true).build();
    assertEquals(EtcdError.LEASE_NOT_FOUND, txnError(txn(op(put("w", "")), op(leased))));
    assertEquals(EtcdError.KEY_NOT_FOUND, txnError(txn(op(put("w", "")), op(ignoreValuePut))));
    assertEquals(EtcdError.COMPACTED, txnError(txn(op(put("w", "")), op(rangeAt("k", 2)))));
    assertEquals(EtcdError.COMPACTED, txnError(txn(op(put("w", "")), op(rangeAt("k", -1)))));
    assertEquals(EtcdError.FUTURE_REV, txnError(txn(op(put("w", "")), op(rangeAt("k", 4)))));
    assertEquals(
        EtcdError.COMPACTED, txnError(txn(op(put("w", "")), op(txn(op(rangeAt("k", 2)))))));
    assertEquals(
        EtcdError.COMPACTED,
        txnError(txn(op(rangeAt("k", 2)))),
        "a read-only transaction is rejected too");
    TxnResponse other =
        fixture.txn(txn(List.of(exists("k")), List.of(op(put("w", ""))), List.of(op(leased))));
    assertEquals(header(4), other.getHeader());
  }

  @Test
  void structureIsCheckedAgainWhenApplied() {
    assertEquals(EtcdError.DUPLICATE_KEY, txnError(txn(op(put("k", "1")), op(put("k", "2")))));
    assertEquals(
        EtcdError.DUPLICATE_KEY, txnError(txn(op(delete("a", "z")), op(txn(op(put("k", "")))))));
    assertEquals(EtcdError.EMPTY_KEY, txnError(txn(op(range("")))));
    assertEquals(EtcdError.KEY_NOT_FOUND, txnError(txn(RequestOp.getDefaultInstance())));
    List<RequestOp> many = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      many.add(op(put("k" + i, "")));
    }
    assertEquals(
        header(2),
        fixture.txn(txn(List.of(), many, List.of())).getHeader(),
        "only the API layer enforces the operation limit, which may differ between members");
  }

  @Test
  void openEndedDeleteMayOverlapPut() {
    fixture.put("k", "1");
    TxnResponse response = fixture.txn(txn(op(put("k", "2")), op(delete("a", OPEN_END))));
    assertEquals(1, response.getResponses(1).getResponseDeleteRange().getDeleted());
    KeyValue previous = kv("k", "1", 2, 2, 1);
    assertEquals(
        List.of(
            new Change(false, kv("k", "2", 2, 3, 2), previous),
            new Change(true, tombstone("k", 3), previous)),
        fixture.published().get(1).changes());

    TxnResponse back = fixture.txn(txn(op(delete("a", OPEN_END)), op(put("k", "3"))));
    assertEquals(0, back.getResponses(0).getResponseDeleteRange().getDeleted());
    TxnResponse again = fixture.txn(txn(op(delete("a", OPEN_END)), op(put("k", "4"))));
    assertEquals(1, again.getResponses(0).getResponseDeleteRange().getDeleted());
    assertEquals(
        List.of(
            new Change(true, tombstone("k", 5), kv("k", "3", 4, 4, 1)),
            new Change(false, kv("k", "4", 5, 5, 1), null)),
        fixture.published().get(3).changes());
  }

  @Test
  void rejectsIgnoreValuePutOfKeyDeletedInSameTxn() {
    fixture.put("k", "1");
    PutRequest ignoreValuePut = put("k", "").toBuilder().setIgnoreValue(true).build();
    assertEquals(
        EtcdError.KEY_NOT_FOUND, txnError(txn(op(delete("a", OPEN_END)), op(ignoreValuePut))));
    assertEquals(
        header(3), fixture.txn(txn(op(ignoreValuePut), op(delete("a", OPEN_END)))).getHeader());
  }

  @Test
  void aSiblingMayDeleteWhatAnotherHasPut() {
    TxnResponse response =
        fixture.txn(txn(op(txn(op(put("k", "1")))), op(txn(op(delete("k")))), op(range("k"))));
    assertEquals(
        1,
        response
            .getResponses(1)
            .getResponseTxn()
            .getResponses(0)
            .getResponseDeleteRange()
            .getDeleted());
    assertEquals(0, response.getResponses(2).getResponseRange().getCount());
    assertEquals(
        List.of(
            new Change(false, kv("k", "1", 2, 2, 1), null),
            new Change(true, tombstone("k", 2), null)),
        fixture.published().get(0).changes());
  }

  @Test
  void appliesTxnNestedDeeperThanGrpcParserAllows() {
    TxnRequest deepest = txn(op(put("k", "1")));
    // two messages per level; the API layer's limit is 100
    for (int level = 0; level < 60; level++) {
      deepest = txn(op(deepest));
    }
    AppliedEntry applied = fixture.apply(Command.txn(deepest));
    assertEquals(1, applied.batches().size());
    assertEquals(2, fixture.store().revision());
  }

  /** etcd issue 17247: an event was delivered twice. */
  @Test
  void bug17247EachRevisionOfAKeyIsPublishedOnce() {
    fixture.put("k", "0");
    fixture.txn(txn(op(put("k", "1")), op(range("k")), op(txn(op(put("l", "1")), op(range("l"))))));
    txnError(txn(op(put("k", "2")), op(rangeAt("k", 99))));
    fixture.txn(txn(List.of(absent("k")), List.of(op(put("k", "3"))), List.of(op(range("k")))));
    fixture.txn(
        txn(List.of(exists("k")), List.of(op(txn(op(put("k", "4"))))), List.of(op(put("k", "5")))));
    fixture.apply(
        Command.txn(txn(op(put("k", "6")), op(rangeAt("k", 1)))),
        Command.txn(txn(op(put("k", "7")), op(rangeAt("k", 99)))),
        Command.put(put("k", "8")));
    List<String> published = new ArrayList<>();
    for (RevisionBatch batch : fixture.published()) {
      for (Change change : batch.changes()) {
        published.add(
            change.current().getKey().toStringUtf8()
                + "="
                + change.current().getValue().toStringUtf8()
                + "@"
                + batch.revision());
        assertEquals(batch.revision(), change.current().getModRevision());
      }
    }
    assertEquals(List.of("k=0@2", "k=1@3", "l=1@3", "k=4@4", "k=6@5", "k=8@6"), published);
  }

  /** etcd issue 18667: members disagreed on a range at a compacted revision inside a write. */
  @Test
  void bug18667UnreadableRangeInWriteTxnFailsIdenticallyOnAllMembers() {
    try (StateMachineFixture other = new StateMachineFixture()) {
      for (StateMachineFixture each : List.of(fixture, other)) {
        for (int i = 0; i < 5; i++) {
          each.put("k", "v" + i);
        }
        each.compact(4);
      }
      // only this replica has certainly removed the history
      fixture.store().physicalCompaction(4).join();
      fixture.reopen();
      for (TxnRequest request :
          List.of(
              txn(op(put("k", "x")), op(rangeAt("k", 3))),
              txn(op(put("k", "x")), op(rangeAt("k", 7))),
              txn(op(delete("k")), op(txn(op(rangeAt("k", 2))))))) {
        AppliedEntry mine = fixture.apply(Command.txn(request));
        AppliedEntry theirs = other.apply(Command.txn(request));
        assertEquals(theirs.results(), mine.results());
        assertEquals(List.of(), mine.batches());
        StateMachineFixture.error(mine.results().get(0));
      }
      assertEquals(kvHash(other), kvHash(fixture));
    }
  }

  private static KvHash kvHash(StateMachineFixture fixture) {
    try (var view = fixture.store().view()) {
      return view.hash(view.revision());
    }
  }

  private static KeyValue kv(String key, String value, long create, long mod, long version) {
    return KeyValue.newBuilder()
        .setKey(bytes(key))
        .setValue(bytes(value))
        .setCreateRevision(create)
        .setModRevision(mod)
        .setVersion(version)
        .build();
  }

  private static KeyValue tombstone(String key, long revision) {
    return KeyValue.newBuilder().setKey(bytes(key)).setModRevision(revision).build();
  }
}
