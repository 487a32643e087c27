package io.tidemark.statemachine;

import static io.tidemark.statemachine.StandbyCommands.PUT;
import static io.tidemark.statemachine.StandbyCommands.START;
import static io.tidemark.statemachine.StandbyCommands.promote;
import static io.tidemark.statemachine.StandbyCommands.put;
import static io.tidemark.statemachine.StandbyCommands.step;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.testing.TestAuthCommands;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the commands of a standby, also those of a leader that has been deposed. */
final class StandbyApplyTest {
  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private long sequence() {
    return fixture.stateMachine().standby().row().getSequence();
  }

  private Command follow(Event... events) {
    return StandbyCommands.follow(sequence(), events);
  }

  private Command load(StandbyCommand.Load.Builder part) {
    return StandbyCommands.load(sequence(), part);
  }

  private AppliedEntry succeed(Command command) {
    AppliedEntry entry = fixture.apply(command);
    assertInstanceOf(CommandResult.Success.class, entry.results().getFirst());
    return entry;
  }

  private void startFollowing() {
    succeed(START);
    succeed(load(StandbyCommand.Load.newBuilder().setRevision(1).setCompactRevision(-1)));
  }

  private @Nullable KeyValue get(String key) {
    try (ReadView view = fixture.store().view()) {
      return view.get(ByteString.copyFromUtf8(key), 0);
    }
  }

  @Test
  void onlyANewClusterBecomesAStandby() {
    succeed(PUT);
    assertEquals(EtcdError.NOT_STANDBY, fixture.applyExpectingError(START));
  }

  @Test
  void aStandbyTakesWritesOnlyAfterItsPromotionAndThenNoCopies() {
    startFollowing();
    assertEquals(
        2, succeed(follow(put("a", 2, 1), put("b", 2, 1), put("a", 3, 2))).batches().size());
    assertEquals(put("a", 3, 2).getKv(), get("a"));
    for (Command write :
        List.of(
            PUT,
            TestAuthCommands.roleAdd("r"),
            Command.of(m -> m.setAutoCompact(CompactionRequest.newBuilder().setRevision(2))),
            Command.of(m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(1))))) {
      assertEquals(EtcdError.STANDBY, fixture.applyExpectingError(write));
    }
    assertEquals(EtcdError.STANDBY_CHANGED, fixture.applyExpectingError(promote(4, 0)));

    succeed(promote(3, 0));
    fixture.reopen();
    assertEquals(EtcdError.NOT_STANDBY, fixture.applyExpectingError(follow(put("c", 4, 1))));
    assertEquals(EtcdError.NOT_STANDBY, fixture.applyExpectingError(START));
    succeed(PUT);
    assertEquals(4, fixture.store().revision());
  }

  @Test
  void aCommandThatDoesNotContinueTheStoreChangesNothing() {
    startFollowing();
    Command deposed = load(StandbyCommand.Load.newBuilder());
    succeed(follow(put("a", 2, 1)));
    for (Command command :
        List.of(
            deposed,
            follow(put("b", 2, 1)),
            follow(put("b", 4, 1)),
            follow(put("b", 3, 1), put("c", 5, 1)),
            follow(put("b", 3, 1), put("", 3, 1)),
            step(StandbyCommand.newBuilder().setCompact(3)),
            promote(0, 2))) {
      assertEquals(EtcdError.STANDBY_CHANGED, fixture.applyExpectingError(command));
    }
    assertEquals(2, fixture.store().revision());
    assertNull(get("b"));
  }

  @Test
  void aLoadHidesTheStoreAndDeletesOnlyKeysThatAreStillStale() {
    startFollowing();
    succeed(follow(put("changed", 2, 1), put("gone", 2, 1), put("kept", 2, 1)));
    succeed(load(StandbyCommand.Load.newBuilder()));
    succeed(load(StandbyCommand.Load.newBuilder().addEvents(put("changed", 3, 2))));
    fixture.reopen();
    succeed(
        load(
            StandbyCommand.Load.newBuilder()
                .addStale(put("changed", 2, 1).getKv())
                .addStale(put("gone", 2, 1).getKv())
                .addEvents(put("new", 9, 4))));
    assertEquals(EtcdError.STANDBY_CHANGED, fixture.applyExpectingError(promote(0, 100)));

    try (ReadView partial = fixture.store().view()) {
      succeed(load(StandbyCommand.Load.newBuilder().setRevision(12).setCompactRevision(10)));
      assertFalse(fixture.stateMachine().standby().isComplete(partial));
    }
    try (ReadView view = fixture.store().view()) {
      assertTrue(fixture.stateMachine().standby().isComplete(view));
      assertEquals(List.of(12L, 10L), List.of(view.revision(), view.compactRevision()));
      assertEquals(3, view.count(KeyRange.ALL, 0));
    }
    assertNull(get("gone"));
    assertEquals(put("changed", 3, 2).getKv(), get("changed"));
    assertEquals(put("new", 9, 4).getKv(), get("new"));
  }

  @Test
  void aHaltedStandbyIsPromotedOnlyByForce() {
    startFollowing();
    succeed(step(StandbyCommand.newBuilder().setHalt("why")));
    assertEquals(EtcdError.STANDBY_CHANGED, fixture.applyExpectingError(follow(put("a", 2, 1))));
    assertEquals(EtcdError.STANDBY_CHANGED, fixture.applyExpectingError(promote(1, 0)));
    assertEquals(50, succeed(promote(0, 50)).compactRevision());
  }

  @Test
  void aReplayEndsAtARevisionInTheMiddleOfACommand() {
    startFollowing();
    long index = fixture.index() + 1;
    Command three = follow(put("a", 2, 1), put("a", 3, 2), put("a", 4, 3));
    ByteString entry = EntryCodec.encode(new BatchId(1, 2, index), 0, List.of(three.encode()));
    assertFalse(fixture.stateMachine().applyUpTo(1, index, entry, 3));
    assertEquals(put("a", 3, 2).getKv(), get("a"));
  }
}
