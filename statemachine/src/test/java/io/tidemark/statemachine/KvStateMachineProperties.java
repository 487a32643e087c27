package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.hash.KvHash;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseReader;
import io.tidemark.statemachine.read.KvReader;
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
import net.jqwik.api.ShrinkingMode;

/**
 * The machine against the plain model: equal outcomes, events and reads for random commands,
 * however they are spread over entries.
 */
final class KvStateMachineProperties {
  private static final int REOPENED_AFTER = 5;

  @Provide
  Arbitrary<List<List<Command>>> entries() {
    return CommandArbitraries.commands().list().ofMinSize(1).ofMaxSize(5).list().ofSize(12);
  }

  @Provide
  Arbitrary<List<RangeRequest>> ranges() {
    return CommandArbitraries.ranges().list().ofSize(60);
  }

  @Property(tries = 40, seed = "1", shrinking = ShrinkingMode.BOUNDED)
  void behavesLikeTheModel(
      @ForAll("entries") List<List<Command>> entries, @ForAll("ranges") List<RangeRequest> ranges) {
    ReferenceStateMachine model = new ReferenceStateMachine();
    try (StateMachineFixture together = new StateMachineFixture();
        StateMachineFixture apart = new StateMachineFixture()) {
      int entry = 0;
      for (List<Command> commands : entries) {
        long before = model.revision();
        List<CommandResult> expected = commands.stream().map(model::apply).toList();
        AppliedEntry applied = together.apply(commands);
        assertEquals(expected, applied.outcomes());
        assertEquals(model.eventsAfter(before), events(applied.batches()));
        assertEquals(model.revision(), together.store().revision());
        assertLeasesLike(model, together);
        assertEquals(model.compactRevision(), together.store().compactRevision());
        assertEquals(
            expected,
            commands.stream().map(command -> apart.apply(command).outcomes().get(0)).toList());
        if (entry == REOPENED_AFTER) {
          apart.reopen(); // what it held in memory beside the store must make no difference
        }
        entry++;
      }
      assertEquals(together.published(), apart.published());
      assertEquals(digest(apart), digest(together));
      assertEquals(leaseRows(apart), leaseRows(together));
      assertReadsLike(model, together, ranges);
      together.reopen();
      assertLeasesLike(model, together);
      assertEquals(digest(apart), digest(together));
    }
  }

  private static void assertLeasesLike(ReferenceStateMachine model, StateMachineFixture machine) {
    Map<Long, ReferenceStateMachine.Lease> inMemory = new TreeMap<>();
    machine.commands().leases().forEach((id, lease) -> inMemory.put(id, plain(lease)));
    assertEquals(model.leases(), inMemory);
    assertEquals(model.leaseClock(), machine.commands().leases().clock());
    try (ReadView view = machine.store().view()) {
      Map<Long, ReferenceStateMachine.Lease> stored = new TreeMap<>();
      LeaseReader.forEach(view, (id, lease) -> stored.put(id, plain(lease)));
      assertEquals(model.leases(), stored);
      assertEquals(model.leaseClock(), LeaseReader.clock(view));
      for (long id : List.of(7L, 8L, -9L)) {
        assertEquals(model.leaseKeys(id), LeaseReader.keys(view, id));
      }
    }
  }

  private static ReferenceStateMachine.Lease plain(Lease lease) {
    return new ReferenceStateMachine.Lease(lease.ttlSeconds(), lease.renewedAt());
  }

  private static List<ByteString> leaseRows(StateMachineFixture machine) {
    List<ByteString> rows = new ArrayList<>();
    try (ReadView view = machine.store().view()) {
      for (SystemTable table :
          List.of(SystemTable.LEASE, SystemTable.LEASE_KEY, SystemTable.META)) {
        view.tableScan(table, (key, row) -> rows.add(key.concat(row)));
      }
    }
    return rows;
  }

  /** The random ranges, and everything at every readable revision. */
  private static void assertReadsLike(
      ReferenceStateMachine model, StateMachineFixture machine, List<RangeRequest> ranges) {
    try (ReadView view = machine.store().view()) {
      for (RangeRequest request : ranges) {
        assertEquals(model.range(request), read(view, request), request::toString);
      }
      RangeRequest everything = TestRequests.range(TestRequests.OPEN, TestRequests.OPEN);
      for (long revision = -1; revision <= model.revision() + 1; revision++) {
        RangeRequest request = everything.toBuilder().setRevision(revision).build();
        assertEquals(model.range(request), read(view, request), request::toString);
      }
    }
  }

  private static CommandResult read(ReadView view, RangeRequest request) {
    try {
      return new CommandResult.Success(KvReader.rangeResponse(view, request), view.revision());
    } catch (RevisionException refusal) {
      return new CommandResult.Rejected(KvReader.error(refusal));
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

  private static KvHash digest(StateMachineFixture machine) {
    try (ReadView view = machine.store().view()) {
      KvHash digest = view.hash(view.revision());
      return new KvHash(digest.revision(), digest.compactRevision(), 0, digest.hash());
    }
  }
}
