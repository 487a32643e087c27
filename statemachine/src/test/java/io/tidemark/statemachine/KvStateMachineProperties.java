package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.kv.KvReader;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseReader;
import io.tidemark.statemachine.testing.CommandArbitraries;
import io.tidemark.statemachine.testing.ReferenceStateMachine;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Compares the state machine with the reference model. Random commands must produce the same
 * results, events and reads, regardless of how they are batched into entries.
 */
final class KvStateMachineProperties {
  private static final int REOPEN_AFTER_ENTRY = 5;

  @Provide
  Arbitrary<List<List<Command>>> entries() {
    return CommandArbitraries.commands().list().ofMinSize(1).ofMaxSize(5).list().ofSize(12);
  }

  @Provide
  Arbitrary<List<RangeRequest>> ranges() {
    return CommandArbitraries.ranges().list().ofSize(60);
  }

  @Property(seed = "1")
  void behavesLikeTheModel(
      @ForAll("entries") List<List<Command>> entries, @ForAll("ranges") List<RangeRequest> ranges) {
    ReferenceStateMachine model = new ReferenceStateMachine();
    try (StateMachineFixture batched = new StateMachineFixture();
        StateMachineFixture unbatched = new StateMachineFixture()) {
      int entry = 0;
      for (List<Command> commands : entries) {
        long before = model.revision();
        List<CommandResult> expected = commands.stream().map(model::apply).toList();
        AppliedEntry applied = batched.apply(commands);
        assertEquals(expected, applied.results());
        assertEquals(model.eventsAfter(before), events(applied.batches()));
        assertEquals(model.revision(), batched.store().revision());
        assertLeasesMatch(model, batched);
        assertEquals(model.compactRevision(), batched.store().compactRevision());
        assertEquals(
            expected,
            commands.stream().map(command -> unbatched.apply(command).results().get(0)).toList());
        if (entry == REOPEN_AFTER_ENTRY) {
          unbatched.reopen(); // losing the in-memory state must not change any result
        }
        entry++;
      }
      assertEquals(batched.published(), unbatched.published());
      assertEquals(kvHash(unbatched), kvHash(batched));
      assertEquals(leaseRows(unbatched), leaseRows(batched));
      assertReadsMatch(model, batched, ranges);
      batched.reopen();
      assertLeasesMatch(model, batched);
      assertEquals(kvHash(unbatched), kvHash(batched));
    }
  }

  private static void assertLeasesMatch(ReferenceStateMachine model, StateMachineFixture fixture) {
    Map<Long, ReferenceStateMachine.Lease> inMemory = new TreeMap<>();
    fixture
        .stateMachine()
        .leases()
        .forEach((id, lease) -> inMemory.put(id, toReferenceLease(lease)));
    assertEquals(model.leases(), inMemory);
    assertEquals(model.leaseClock(), fixture.stateMachine().leases().clock());
    try (ReadView view = fixture.store().view()) {
      Map<Long, ReferenceStateMachine.Lease> stored = new TreeMap<>();
      LeaseReader.forEach(view, (id, lease) -> stored.put(id, toReferenceLease(lease)));
      assertEquals(model.leases(), stored);
      assertEquals(model.leaseClock(), LeaseReader.clock(view));
      for (long id : List.of(7L, 8L, -9L)) {
        assertEquals(model.leaseKeys(id), LeaseReader.keys(view, id));
      }
    }
  }

  private static ReferenceStateMachine.Lease toReferenceLease(Lease lease) {
    return new ReferenceStateMachine.Lease(lease.ttlSeconds(), lease.renewedAt());
  }

  private static List<ByteString> leaseRows(StateMachineFixture fixture) {
    List<ByteString> rows = new ArrayList<>();
    try (ReadView view = fixture.store().view()) {
      for (SystemTable systemTable :
          List.of(SystemTable.LEASE, SystemTable.LEASE_KEY, SystemTable.META)) {
        view.tableScan(systemTable, (key, row) -> rows.add(key.concat(row)));
      }
    }
    // The digest identifies the entries, and so depends on how the commands are batched.
    rows.removeIf(row -> row.startsWith(ByteString.copyFromUtf8("log_digest")));
    return rows;
  }

  /** Compares the random ranges, and a full scan at every revision. */
  private static void assertReadsMatch(
      ReferenceStateMachine model, StateMachineFixture fixture, List<RangeRequest> ranges) {
    try (ReadView view = fixture.store().view()) {
      for (RangeRequest request : ranges) {
        assertEquals(model.range(request), read(view, request), request::toString);
      }
      RangeRequest everything = TestRequests.range(TestRequests.OPEN_END, TestRequests.OPEN_END);
      for (long revision = -1; revision <= model.revision() + 1; revision++) {
        RangeRequest request = everything.toBuilder().setRevision(revision).build();
        assertEquals(model.range(request), read(view, request), request::toString);
      }
    }
  }

  private static CommandResult read(ReadView view, RangeRequest request) {
    try {
      return new CommandResult.Success(KvReader.rangeResponse(view, request), view.revision());
    } catch (RevisionException error) {
      return new CommandResult.Rejected(RangeEvaluator.toEtcdError(error));
    }
  }

  private static SortedMap<Long, List<Change>> events(List<RevisionBatch> batches) {
    SortedMap<Long, List<Change>> events = new TreeMap<>();
    for (RevisionBatch batch : batches) {
      events.put(batch.revision(), batch.changes());
    }
    assertEquals(batches.size(), events.size(), "a revision was published twice");
    return events;
  }

  private static KvHash kvHash(StateMachineFixture fixture) {
    try (ReadView view = fixture.store().view()) {
      KvHash kvHash = view.hash(view.revision());
      return new KvHash(kvHash.revision(), kvHash.compactRevision(), 0, kvHash.hash());
    }
  }
}
