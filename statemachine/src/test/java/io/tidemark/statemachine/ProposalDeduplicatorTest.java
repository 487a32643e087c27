package io.tidemark.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.lease.LeaseChanges;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Checks that a duplicate batch changes nothing and returns the original results. */
class ProposalDeduplicatorTest {
  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private static Command put(String key) {
    return Command.put(TestRequests.put(key, "v"));
  }

  @Test
  void duplicateBatchReturnsOriginalResults() {
    BatchId id = new BatchId(9, 5, 1);
    List<Command> commands =
        List.of(put("a"), Command.of(m -> m.setCompact(TestRequests.compact(99))), put("b"));
    List<CommandResult> first = fixture.applyWithId(id, commands).results();
    assertEquals(EtcdError.FUTURE_REV, StateMachineFixture.error(first.get(1)));
    assertEquals(3, fixture.store().revision());
    for (int copy = 0; copy < 2; copy++) {
      AppliedEntry second = fixture.applyWithId(id, commands);
      assertEquals(new AppliedEntry(id, first, List.of(), 0, LeaseChanges.NONE, false), second);
      assertEquals(3, fixture.store().revision());
      assertEquals(fixture.index(), fixture.store().applied().index());
      fixture.reopen();
    }
    try (ReadView view = fixture.store().view()) {
      assertEquals(Optional.of(first), ProposalDeduplicator.results(view, id));
      assertEquals(Optional.empty(), ProposalDeduplicator.results(view, new BatchId(9, 5, 65)));
      assertEquals(Optional.empty(), ProposalDeduplicator.results(view, new BatchId(9, 4, 1)));
    }
  }

  @Test
  void deduplicatesBatchWhoseResultsAreTooLargeToStore() {
    Command large = Command.put(TestRequests.put("k", "x".repeat(70_000)));
    fixture.applyWithId(new BatchId(9, 5, 1), List.of(large));
    Command withPrevKv =
        Command.put(TestRequests.put("k", "y").toBuilder().setPrevKv(true).build());
    BatchId id = new BatchId(9, 5, 2);
    assertEquals(1, fixture.applyWithId(id, List.of(withPrevKv)).results().size());
    assertEquals(
        AppliedEntry.unchanged(id, List.of()), fixture.applyWithId(id, List.of(withPrevKv)));
    assertEquals(3, fixture.store().revision());
    try (ReadView view = fixture.store().view()) {
      assertEquals(Optional.of(List.of()), ProposalDeduplicator.results(view, id));
    }
  }

  @Test
  void sequencesMayComeInAnyOrderWithinTheWindow() {
    int size = ProposalDeduplicator.WINDOW_SIZE;
    assertEquals(2, revisionAfter(new BatchId(9, 5, size + 6)));
    assertEquals(3, revisionAfter(new BatchId(9, 5, 7)));
    assertEquals(
        3, revisionAfter(new BatchId(9, 5, 6)), "a sequence older than the window is skipped");
    assertEquals(4, revisionAfter(new BatchId(9, 5, 50)));
    fixture.reopen();
    assertEquals(4, revisionAfter(new BatchId(9, 5, 50)));
    assertEquals(4, revisionAfter(new BatchId(9, 5, 7)));
    assertEquals(4, revisionAfter(new BatchId(9, 5, 3)));
    assertEquals(5, revisionAfter(new BatchId(9, 5, 50 + size)));
    assertEquals(5, revisionAfter(new BatchId(9, 5, 50)));
  }

  @Test
  void newIncarnationFencesOnlyItsOwnMember() {
    assertEquals(2, revisionAfter(new BatchId(9, 5, 1)));
    assertEquals(3, revisionAfter(new BatchId(8, 5, 1)));
    assertEquals(4, revisionAfter(new BatchId(9, 6, 1)), "a new incarnation is not a duplicate");
    assertEquals(
        4,
        revisionAfter(new BatchId(9, 5, 2)),
        "a late batch from the previous incarnation is skipped");
    fixture.reopen();
    assertEquals(4, revisionAfter(new BatchId(9, 5, 3)));
    assertEquals(5, revisionAfter(new BatchId(8, 5, 2)));
    assertEquals(6, revisionAfter(new BatchId(9, 6, 2)));
  }

  @Test
  void negativeSequencesAreNotDeduplicated() {
    assertEquals(2, revisionAfter(new BatchId(9, 5, 1)));
    assertEquals(3, revisionAfter(new BatchId(9, 5, -1)));
    assertEquals(4, revisionAfter(new BatchId(9, 5, -1)));
    assertEquals(5, revisionAfter(new BatchId(9, 4, -2)));
    assertEquals(5, revisionAfter(new BatchId(9, 5, 1)));
  }

  @Test
  void storedResultsRoundTrip() {
    BatchId id = new BatchId(9, 5, 1);
    fixture.applyWithId(
        id, List.of(put("a"), Command.of(m -> m.setCompact(TestRequests.compact(9)))));
    try (ReadView view = fixture.store().view()) {
      List<CommandResult> found = ProposalDeduplicator.results(view, id).orElseThrow();
      assertEquals(
          List.of(
              new CommandResult.Success(ByteString.fromHex("0a021802"), 2),
              new CommandResult.Rejected(EtcdError.FUTURE_REV)),
          found);
    }
  }

  private long revisionAfter(BatchId id) {
    fixture.applyWithId(id, List.of(put("k")));
    return fixture.store().revision();
  }
}
