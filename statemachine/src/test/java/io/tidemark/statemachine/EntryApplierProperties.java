package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.RevisionException;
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
import java.util.function.LongBinaryOperator;
import java.util.function.LongUnaryOperator;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/**
 * Compares the state machine with the reference model. Random commands must produce the same
 * results, events and reads, regardless of how they are batched into entries.
 */
final class EntryApplierProperties {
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
        List<CommandResult> expected =
            resolve(commands, model::grantIndex).stream().map(model::apply).toList();
        AppliedEntry applied = batched.apply(resolve(commands, batched));
        assertEquals(expected, applied.results());
        assertEquals(model.eventsAfter(before), events(applied.batches()));
        assertEquals(model.revision(), batched.store().revision());
        assertLeasesMatch(model, batched);
        assertEquals(model.compactRevision(), batched.store().compactRevision());
        assertEquals(
            expected,
            resolve(commands, unbatched).stream()
                .map(command -> unbatched.apply(command).results().get(0))
                .toList());
        if (entry == REOPEN_AFTER_ENTRY) {
          unbatched.reopen(); // losing the in-memory state must not change any result
        }
        entry++;
      }
      assertEquals(batched.published(), unbatched.published());
      assertEquals(kvHash(unbatched), kvHash(batched));
      assertLeasesMatch(model, unbatched);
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
    try (ReadView view = fixture.store().view()) {
      Map<Long, ReferenceStateMachine.Lease> stored = new TreeMap<>();
      LeaseReader.forEach(view, (id, lease) -> stored.put(id, toReferenceLease(lease)));
      assertEquals(model.leases(), stored);
      for (long id : List.of(7L, 8L, -9L)) {
        assertEquals(model.leaseKeys(id), LeaseReader.keys(view, id));
      }
    }
  }

  private static ReferenceStateMachine.Lease toReferenceLease(Lease lease) {
    return new ReferenceStateMachine.Lease(lease.ttlSeconds(), lease.checkpointMillis());
  }

  private static List<Command> resolve(List<Command> commands, StateMachineFixture fixture) {
    return resolve(
        commands,
        id -> {
          Lease lease = fixture.stateMachine().leases().find(id);
          return lease == null ? -1 : lease.grantIndex();
        });
  }

  /** Makes the commands of a leader refer to the grants that precede their entry. */
  private static List<Command> resolve(List<Command> commands, LongUnaryOperator grants) {
    LongBinaryOperator index = (id, generated) -> generated < 0 ? -1 : grants.applyAsLong(id);
    List<Command> resolved = new ArrayList<>();
    for (Command command : commands) {
      InternalRaftRequest.Builder m = command.toMessage().toBuilder();
      if (m.hasExpireLease()) {
        ExpireLeaseRequest.Builder expiry = m.getExpireLeaseBuilder();
        expiry.setGrantIndex(index.applyAsLong(expiry.getId(), expiry.getGrantIndex()));
      } else if (m.hasCheckpointLeases()) {
        for (var each : m.getCheckpointLeasesBuilder().getCheckpointsBuilderList()) {
          each.setGrantIndex(index.applyAsLong(each.getId(), each.getGrantIndex()));
        }
      }
      resolved.add(Command.of(_ -> m));
    }
    return resolved;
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
