package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.txn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeResponse;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.LeaseAttachments;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseChanges;
import io.tidemark.statemachine.lease.LeaseReader;
import io.tidemark.statemachine.lease.LeaseSchema;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LeaseApplyTest {
  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private static Command grant(long id, long ttl) {
    return Command.of(
        m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl).build()));
  }

  private static Command revoke(long id) {
    return Command.of(m -> m.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
  }

  private static Command checkpoint(long id, long grantIndex, long millis) {
    return Command.of(m ->
        m.setCheckpointLeases(
            CheckpointLeasesRequest.newBuilder()
                .setTerm(1)
                .addAllCheckpoints(
                    List.of(
                        CheckpointLeasesRequest.Checkpoint.newBuilder()
                            .setId(id)
                            .setGrantIndex(grantIndex)
                            .setMillis(millis)
                            .build()))
                .build()));
  }

  private static Command expire(long id, long grantIndex) {
    return Command.of(m ->
        m.setExpireLease(
            ExpireLeaseRequest.newBuilder()
                .setTerm(1)
                .setId(id)
                .setGrantIndex(grantIndex)
                .build()));
  }

  private Lease lease(long id) {
    return Objects.requireNonNull(fixture.stateMachine().leases().find(id));
  }

  private long granted(long id) {
    return lease(id).grantIndex();
  }

  private static PutRequest leased(String key, long lease) {
    return put(key, "v").toBuilder().setLease(lease).build();
  }

  private List<ByteString> keys(long lease) {
    try (ReadView view = fixture.store().view()) {
      return LeaseReader.keys(view, lease);
    }
  }

  private List<Change> lastChanges() {
    List<RevisionBatch> published = fixture.published();
    return published.get(published.size() - 1).changes();
  }

  @Test
  void grantReturnsIdAndTtlWithoutNewRevision() {
    CommandResult result = fixture.apply(grant(-7, 60)).results().get(0);
    LeaseGrantResponse response = StateMachineFixture.parse(result, LeaseGrantResponse::parseFrom);
    assertEquals(-7, response.getID());
    assertEquals(60, response.getTTL());
    assertEquals(1, response.getHeader().getRevision());
    assertEquals(1, fixture.store().revision());
    assertEquals(EtcdError.LEASE_EXIST, fixture.applyExpectingError(grant(-7, 5)));
    assertEquals(
        EtcdError.LEASE_TTL_TOO_LARGE, fixture.applyExpectingError(grant(-7, 9_000_000_001L)));
    assertEquals(EtcdError.LEASE_NOT_FOUND, fixture.applyExpectingError(grant(0, 60)));
  }

  /** Otherwise a member that restarted after the grant would diverge from one that did not. */
  @Test
  void grantAdoptsRestoredKeysWithSameLeaseId() {
    fixture.writeDirectly(batch -> {
      batch.put(bytes("restored"), bytes("v"), 7);
      batch.tablePut(
          SystemTable.LEASE_KEY, LeaseAttachments.encode(7, bytes("restored")), ByteString.EMPTY);
      batch.tablePut(SystemTable.META, LeaseSchema.RESTORED_KEY, ByteString.EMPTY);
    });
    fixture.reopen();
    fixture.apply(grant(7, 60));
    fixture.apply(Command.put(leased("new", 7)));
    fixture.apply(revoke(7));
    assertEquals(
        List.of(bytes("new"), bytes("restored")),
        lastChanges().stream().map(change -> change.current().getKey()).toList());
  }

  @Test
  void revokeDeletesKeysInOrderInOneRevisionWithPrevKvs() {
    fixture.apply(grant(1, 60));
    for (String key : List.of("b", "\u00ff", "a", "c")) {
      fixture.put(leased(key, 1));
    }
    CommandResult result = fixture.apply(revoke(1)).results().get(0);
    assertEquals(
        6,
        StateMachineFixture.parse(result, LeaseRevokeResponse::parseFrom)
            .getHeader()
            .getRevision());
    List<Change> changes = lastChanges();
    assertEquals(
        List.of(bytes("a"), bytes("b"), bytes("c"), bytes("\u00ff")),
        changes.stream().map(change -> change.current().getKey()).toList());
    for (Change change : changes) {
      assertEquals(
          KeyValue.newBuilder().setKey(change.current().getKey()).setModRevision(6).build(),
          change.current());
      KeyValue previous = change.previous();
      assertEquals(1, previous == null ? 0 : previous.getLease());
    }
    assertEquals(EtcdError.LEASE_NOT_FOUND, fixture.applyExpectingError(revoke(1)));
    assertEquals(List.of(), keys(1));
  }

  @Test
  void aLeaseWithoutLiveKeysIsRevokedWithoutARevision() {
    fixture.apply(grant(1, 60));
    fixture.put(leased("k", 1));
    fixture.delete(delete("k", ""));
    assertEquals(List.of(), fixture.apply(revoke(1)).batches());
    assertEquals(3, fixture.store().revision());
  }

  @Test
  void aKeyBelongsToTheLeaseOfItsLastPut() {
    fixture.apply(grant(1, 60), grant(2, 60));
    fixture.put(leased("moves", 1));
    fixture.put(leased("moves", 2));
    fixture.put(leased("leaves", 1));
    fixture.put("leaves", "plain");
    fixture.put(leased("stays", 1));
    fixture.put(put("stays", "w").toBuilder().setIgnoreLease(true).build());
    fixture.txn(txn(op(leased("txn", 1)), op(delete("none", ""))));
    assertEquals(List.of(bytes("stays"), bytes("txn")), keys(1));
    assertEquals(List.of(bytes("moves")), keys(2));
    fixture.apply(revoke(1));
    assertEquals(2, lastChanges().size());
    assertEquals(List.of(bytes("moves")), keys(2));
  }

  @Test
  void commandsOfOneEntrySeeEachOther() {
    AppliedEntry applied =
        fixture.apply(
            grant(1, 60),
            Command.put(leased("k", 1)),
            revoke(1),
            Command.put(leased("l", 1)),
            grant(1, 30));
    assertEquals(EtcdError.LEASE_NOT_FOUND, StateMachineFixture.error(applied.results().get(3)));
    assertEquals(3, fixture.store().revision());
    assertEquals(new Lease(30, fixture.store().applied().index(), 0), lease(1));
    assertEquals(new LeaseChanges(List.of(1L, 1L), List.of(1L), 0), applied.leases());
  }

  @Test
  void checkpointIsSetAndRemoved() {
    fixture.apply(grant(1, 60));
    fixture.apply(checkpoint(1, granted(1), 4000), checkpoint(2, granted(1), 4500));
    assertEquals(4000, lease(1).remainingMillis());
    assertNull(fixture.stateMachine().leases().find(2));
    fixture.apply(checkpoint(1, granted(1), Lease.NO_CHECKPOINT));
    assertEquals(60_000, lease(1).remainingMillis());
  }

  @Test
  void rejectsCheckpointAndExpiryFromAnotherTerm() {
    fixture.apply(grant(1, 1));
    Lease before = lease(1);
    List<CheckpointLeasesRequest.Checkpoint> one =
        List.of(
            CheckpointLeasesRequest.Checkpoint.newBuilder()
                .setId(1)
                .setGrantIndex(granted(1))
                .setMillis(1)
                .build());
    assertEquals(
        EtcdError.LEADER_CHANGED,
        fixture.applyExpectingError(
            Command.of(m ->
                m.setCheckpointLeases(
                    CheckpointLeasesRequest.newBuilder()
                        .setTerm(2)
                        .addAllCheckpoints(one)
                        .build()))));
    assertEquals(
        EtcdError.LEADER_CHANGED,
        fixture.applyExpectingError(
            Command.of(m ->
                m.setExpireLease(
                    ExpireLeaseRequest.newBuilder()
                        .setTerm(0)
                        .setId(1)
                        .setGrantIndex(granted(1))
                        .build()))));
    assertEquals(before, lease(1));
  }

  @Test
  void expiryAndCheckpointSpareALaterLeaseWithTheSameId() {
    fixture.apply(grant(1, 2));
    long first = granted(1);
    fixture.apply(revoke(1), grant(1, 2));
    fixture.put(leased("k", 1));
    fixture.apply(checkpoint(1, first, 1));
    assertEquals(EtcdError.LEASE_NOT_FOUND, fixture.applyExpectingError(expire(1, first)));
    assertEquals(2000, lease(1).remainingMillis());

    AppliedEntry applied = fixture.apply(expire(1, granted(1)));
    assertEquals(new LeaseChanges(List.of(), List.of(1L), 1), applied.leases());
    assertEquals(
        List.of(bytes("k")), lastChanges().stream().map(c -> c.current().getKey()).toList());
    assertNull(fixture.stateMachine().leases().find(1));
  }

  @Test
  void everyExpiryHasARevisionOfItsOwn() {
    fixture.apply(grant(1, 1), grant(2, 1), grant(3, 1));
    fixture.put(leased("a", 1));
    fixture.put(leased("b", 3));
    AppliedEntry applied =
        fixture.apply(expire(3, granted(3)), expire(2, granted(2)), expire(1, granted(1)));
    assertEquals(List.of(4L, 5L), applied.batches().stream().map(RevisionBatch::revision).toList());
  }

  @Test
  void leasesSurviveRestart() {
    fixture.apply(grant(1, 60), grant(-2, 30));
    long granted = granted(1);
    fixture.apply(checkpoint(1, granted, 4000));
    fixture.put(leased("k", 1));
    fixture.reopen();
    assertEquals(new Lease(60, granted, 4000), lease(1));
    assertEquals(new Lease(30, granted, Lease.NO_CHECKPOINT), lease(-2));
    assertEquals(List.of(bytes("k")), keys(1));
  }

  /**
   * Pins the row format in docs/internals/format.md. A failure means that the store format has
   * changed.
   */
  @Test
  void writesTheDocumentedRows() {
    fixture.apply(grant(-2, 60));
    fixture.apply(checkpoint(-2, granted(-2), 0x101));
    fixture.put(leased("k", -2));
    assertEquals(
        List.of("fffffffffffffffe 000000000000003c%016x0000000000000101".formatted(granted(-2))),
        rows(SystemTable.LEASE));
    assertEquals(List.of("fffffffffffffffe6b "), rows(SystemTable.LEASE_KEY));
  }

  private List<String> rows(SystemTable systemTable) {
    List<String> rows = new ArrayList<>();
    HexFormat hex = HexFormat.of();
    try (ReadView view = fixture.store().view()) {
      view.tableScan(
          systemTable,
          (key, row) ->
              rows.add(hex.formatHex(key.toByteArray()) + " " + hex.formatHex(row.toByteArray())));
    }
    return rows;
  }

  /** Uses more keys than an entry deletes inline, so that most deletions are deferred. */
  @Tag("large")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largeLeaseEndsInOneRevision(boolean byExpiry) {
    fixture.apply(grant(1, 60), grant(2, 60));
    List<Command> puts = new ArrayList<>();
    for (int key = 0; key < 3_000; key++) {
      puts.add(Command.put(leased(key + "k".repeat(4_000), key % 1_000 == 999 ? 2 : 1)));
    }
    fixture.apply(puts);
    Command end = byExpiry ? expire(1, granted(1)) : revoke(1);
    List<CommandResult> results =
        fixture.apply(Command.put(leased("z", 1)), end, grant(1, 60)).results();
    assertEquals(3_003, ((CommandResult.Success) results.get(1)).revision());
    assertEquals(EtcdError.TOO_MANY_REQUESTS, StateMachineFixture.error(results.get(2)));
    assertEquals(List.of(), keys(1));
    assertEquals(3, keys(2).size());
    assertNull(fixture.stateMachine().leases().find(1));
    try (ReadView view = fixture.store().view()) {
      assertEquals(3_001, view.count(KeyRange.ALL, 3_002));
      assertEquals(3, view.count(KeyRange.ALL, 3_003));
    }
  }
}
