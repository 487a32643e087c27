package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.command.EntryFormatException;
import io.tidemark.statemachine.lease.LeaseChanges;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests puts, deletes, compactions and the handling of log entries. */
final class EntryApplierTest {
  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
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

  private static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  private KeyValue get(String key) {
    try (ReadView view = fixture.store().view()) {
      KeyValue kv = view.get(bytes(key), 0);
      return kv == null ? KeyValue.getDefaultInstance() : kv;
    }
  }

  @Test
  void putReturnsAndPublishesItsRevision() {
    assertEquals(PutResponse.newBuilder().setHeader(header(2)).build(), fixture.put("k", "1"));
    assertEquals(PutResponse.newBuilder().setHeader(header(3)).build(), fixture.put("k", "1"));
    assertEquals(kv("k", "1", 2, 3, 2), get("k"));
    assertEquals(
        List.of(
            List.of(new Change(false, kv("k", "1", 2, 2, 1), null)),
            List.of(new Change(false, kv("k", "1", 2, 3, 2), kv("k", "1", 2, 2, 1)))),
        fixture.published().stream().map(RevisionBatch::changes).toList());
  }

  @Test
  void putReturnsPrevKvOnlyWhenRequested() {
    PutRequest withPrevKv = put("k", "2").toBuilder().setPrevKv(true).build();
    assertEquals(PutResponse.newBuilder().setHeader(header(2)).build(), fixture.put(withPrevKv));
    assertEquals(
        PutResponse.newBuilder().setHeader(header(3)).setPrevKv(kv("k", "2", 2, 2, 1)).build(),
        fixture.put(withPrevKv));
  }

  @Test
  void putWithIgnoreValueKeepsValue() {
    PutRequest request = put("k", "").toBuilder().setIgnoreValue(true).setPrevKv(true).build();
    assertEquals(EtcdError.KEY_NOT_FOUND, fixture.applyExpectingError(Command.put(request)));
    fixture.put("k", "v");
    assertEquals(
        PutResponse.newBuilder().setHeader(header(3)).setPrevKv(kv("k", "v", 2, 2, 1)).build(),
        fixture.put(request));
    assertEquals(kv("k", "v", 2, 3, 2), get("k"));
  }

  @Test
  void putWithIgnoreLeaseKeepsLease() {
    PutRequest request = put("k", "w").toBuilder().setIgnoreLease(true).build();
    assertEquals(EtcdError.KEY_NOT_FOUND, fixture.applyExpectingError(Command.put(request)));
    fixture.apply(
        Command.of(
            m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build())));
    fixture.put(put("k", "v").toBuilder().setLease(7).build());
    assertEquals(header(3), fixture.put(request).getHeader());
    assertEquals(kv("k", "w", 2, 3, 2).toBuilder().setLease(7).build(), get("k"));
  }

  @Test
  void leaseNotFoundPrecedesKeyNotFound() {
    PutRequest leased = put("k", "").toBuilder().setLease(1).build();
    assertEquals(EtcdError.LEASE_NOT_FOUND, fixture.applyExpectingError(Command.put(leased)));
    assertEquals(
        EtcdError.LEASE_NOT_FOUND,
        fixture.applyExpectingError(Command.put(leased.toBuilder().setIgnoreValue(true).build())));
  }

  @Test
  void deleteReturnsCountAndPrevKvs() {
    fixture.put("a", "1");
    fixture.put("b", "2");
    fixture.put("c", "3");
    DeleteRangeRequest range = delete("a", "c").toBuilder().setPrevKv(true).build();
    assertEquals(
        DeleteRangeResponse.newBuilder()
            .setHeader(header(5))
            .setDeleted(2)
            .addPrevKvs(kv("a", "1", 2, 2, 1))
            .addPrevKvs(kv("b", "2", 3, 3, 1))
            .build(),
        fixture.delete(range));
    assertEquals(
        List.of(
            new Change(true, tombstone("a", 5), kv("a", "1", 2, 2, 1)),
            new Change(true, tombstone("b", 5), kv("b", "2", 3, 3, 1))),
        fixture.published().get(3).changes());
    assertEquals(
        DeleteRangeResponse.newBuilder().setHeader(header(5)).build(), fixture.delete(range));
    assertEquals(
        DeleteRangeResponse.newBuilder().setHeader(header(6)).setDeleted(1).build(),
        fixture.delete(delete("\0", "\0")));
    assertEquals(
        DeleteRangeResponse.newBuilder().setHeader(header(6)).build(),
        fixture.delete(delete("z", "a")));
    assertEquals(5, fixture.published().size());
  }

  @Test
  void recreatedKeyStartsAtVersionOne() {
    fixture.put("k", "1");
    fixture.put("k", "2");
    fixture.delete(delete("k"));
    fixture.put("k", "3");
    assertEquals(kv("k", "3", 5, 5, 1), get("k"));
  }

  @Test
  void rejectsCompactionAtCompactedOrFutureRevision() {
    fixture.put("k", "1");
    fixture.put("k", "2");
    assertEquals(EtcdError.FUTURE_REV, compactionError(4));
    assertEquals(EtcdError.COMPACTED, compactionError(-1));
    assertEquals(CompactionResponse.newBuilder().setHeader(header(3)).build(), fixture.compact(2));
    assertEquals(2, fixture.store().compactRevision());
    assertEquals(EtcdError.COMPACTED, compactionError(2));
    assertEquals(EtcdError.COMPACTED, compactionError(0));
    assertEquals(header(3), fixture.compact(3).getHeader());
    assertEquals(EtcdError.COMPACTED, compactionError(3));
    assertEquals(2, fixture.published().size(), "compaction does not create a revision");
  }

  @Test
  void compactingAtZeroWorksOnce() {
    assertEquals(-1, fixture.store().compactRevision());
    assertEquals(header(1), fixture.compact(0).getHeader());
    assertEquals(0, fixture.store().compactRevision());
    assertEquals(EtcdError.COMPACTED, compactionError(0));
  }

  private EtcdError compactionError(long revision) {
    return fixture.applyExpectingError(
        Command.of(m -> m.setCompact(TestRequests.compact(revision))));
  }

  @Test
  void appliedEntryReportsCompactRevision() {
    assertEquals(0, fixture.apply(Command.put(put("k", "1"))).compactRevision());
    AppliedEntry applied =
        fixture.apply(
            Command.put(put("k", "2")),
            Command.of(m -> m.setCompact(TestRequests.compact(3))),
            Command.of(m -> m.setCompact(TestRequests.compact(2))));
    assertEquals(3, applied.compactRevision());
    assertEquals(EtcdError.COMPACTED, StateMachineFixture.error(applied.results().get(2)));
    assertEquals(0, fixture.apply().compactRevision());
  }

  @Test
  void commandsOfAnEntrySeeEachOther() {
    AppliedEntry applied =
        fixture.apply(
            Command.put(put("k", "1")),
            Command.deleteRange(delete("k").toBuilder().setPrevKv(true).build()),
            Command.put(put("k", "").toBuilder().setIgnoreValue(true).build()),
            Command.put(put("k", "2").toBuilder().setPrevKv(true).build()));
    assertEquals(
        DeleteRangeResponse.newBuilder()
            .setHeader(header(3))
            .setDeleted(1)
            .addPrevKvs(kv("k", "1", 2, 2, 1))
            .build(),
        StateMachineFixture.parse(applied.results().get(1), DeleteRangeResponse::parseFrom));
    assertEquals(EtcdError.KEY_NOT_FOUND, StateMachineFixture.error(applied.results().get(2)));
    assertEquals(
        PutResponse.newBuilder().setHeader(header(4)).build(),
        StateMachineFixture.parse(applied.results().get(3), PutResponse::parseFrom));
    assertEquals(
        List.of(2L, 3L, 4L), applied.batches().stream().map(RevisionBatch::revision).toList());
    assertEquals(4, fixture.store().revision());
  }

  @Test
  void anEntryAppliedBeforeIsSkipped() {
    fixture.put("k", "1");
    BatchId id = new BatchId(8, 9, 10);
    ByteString entry = EntryCodec.encode(id, List.of(Command.put(put("k", "2")).encode()));
    for (long index = 0; index <= fixture.index(); index++) {
      assertEquals(
          new AppliedEntry(id, List.of(), List.of(), 0, LeaseChanges.NONE, false),
          fixture.stateMachine().apply(1, index, entry));
    }
    fixture.stateMachine().advance(1, fixture.index());
    assertEquals(2, fixture.store().revision());
    assertEquals(new LogPosition(1, 0), fixture.store().applied());
  }

  @Test
  void appliedIndexAdvancesWithAndWithoutCommands() {
    assertEquals(LogPosition.INITIAL, fixture.store().applied());
    fixture.advance();
    assertEquals(new LogPosition(1, 0), fixture.store().applied());
    fixture.advance();
    fixture.put("k", "1");
    assertEquals(new LogPosition(1, 2), fixture.store().applied());
    fixture.apply();
    assertEquals(new LogPosition(1, 3), fixture.store().applied());
    fixture.reopen();
    assertEquals(new LogPosition(1, 3), fixture.store().applied());
    assertEquals(2, fixture.store().revision());
  }

  @Test
  void malformedEntryLeavesStoreUnchanged() {
    fixture.put("k", "1");
    ByteString entry =
        EntryCodec.encode(
            new BatchId(1, 2, 3),
            List.of(Command.put(put("k", "2")).encode(), bytes("\u0009\0\0\0\0")));
    assertThrows(EntryFormatException.class, () -> fixture.stateMachine().apply(1, 1, entry));
    assertEquals(2, fixture.store().revision());
    assertEquals(new LogPosition(1, 0), fixture.store().applied());
  }

  @Test
  void rejectsInvalidCommandsAtApplyTime() {
    fixture.put("k", "1");
    assertEquals(EtcdError.EMPTY_KEY, fixture.applyExpectingError(Command.put(put("", "1"))));
    assertEquals(
        EtcdError.EMPTY_KEY, fixture.applyExpectingError(Command.deleteRange(delete("", "\0"))));
    assertEquals(
        EtcdError.VALUE_PROVIDED,
        fixture.applyExpectingError(
            Command.put(put("k", "2").toBuilder().setIgnoreValue(true).build())));
    assertEquals(kv("k", "1", 2, 2, 1), get("k"));
  }
}
