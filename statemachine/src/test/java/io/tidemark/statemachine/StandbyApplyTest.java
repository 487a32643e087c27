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

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.SetQuotaCommand;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.command.BatchId;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.command.EntryCodec;
import io.tidemark.statemachine.stamp.RevisionSearch;
import io.tidemark.statemachine.stamp.RevisionStamp;
import io.tidemark.statemachine.stamp.StampTable;
import io.tidemark.statemachine.standby.Standby;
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
    return ((Standby.Copy) fixture.stateMachine().standby()).progress().sequence();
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
      assertEquals(new Standby.LoadPosition(2, 9, 1, 0), Standby.read(partial).load());
    }
    try (ReadView view = fixture.store().view()) {
      assertInstanceOf(Standby.Following.class, Standby.read(view));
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
  void anAbortVoidsEveryEntryOfTheAttemptsBeforeIt() {
    startFollowing();
    succeed(StandbyCommands.begin(0));
    succeed(StandbyCommands.ABORT);
    fixture.reopen();
    for (Command late :
        List.of(
            StandbyCommands.begin(0),
            StandbyCommands.begin(1),
            StandbyCommands.promoteAttempt(1, 1),
            promote(1, 0),
            promote(0, 50))) {
      assertEquals(EtcdError.STANDBY_CHANGED, fixture.applyExpectingError(late));
    }
    succeed(StandbyCommands.begin(2));
    succeed(StandbyCommands.promoteAttempt(1, 3));
    assertEquals(EtcdError.NOT_STANDBY, fixture.applyExpectingError(StandbyCommands.ABORT));
    succeed(PUT);
  }

  @Test
  void aQuotaOfTheStandbyStaysUntilTheSourceChangesItsPrefix() {
    startFollowing();
    for (String prefix : List.of("/own/", "/shared/")) {
      SetQuotaCommand.Builder quota =
          SetQuotaCommand.newBuilder().setPrefix(ByteString.copyFromUtf8(prefix)).setMaxKeys(9);
      succeed(Command.of(m -> m.setSetQuota(quota)));
    }
    succeed(StandbyCommands.quotas("/gone/", "/kept/"));
    succeed(StandbyCommands.quotas("/kept/", "/shared/part/"));
    assertEquals(
        List.of("/kept/ 5", "/own/ 9", "/shared/part/ 5"),
        fixture.stateMachine().quotas().all().stream()
            .map(quota -> quota.prefix().toStringUtf8() + " " + quota.maxKeys())
            .toList());
  }

  @Test
  void aTimeIsFoundAmongCopiedTimesThatGoBack() {
    startFollowing();
    long[] times = {10_000, 20_000, 900_000_000, 30_000, 40_000};
    for (int i = 0; i < times.length; i++) {
      succeed(StandbyCommands.stamped(follow(put("a", i + 2, i + 1)), i + 2, i + 2, times[i]));
    }
    succeed(StandbyCommands.stamped(follow(put("a", 7, 6), put("a", 8, 7)), 8, 8, 60_000));
    try (ReadView view = fixture.store().view()) {
      assertEquals(new RevisionStamp(3, 3, 20_000, "ann", false), StampTable.find(view, 3));
      assertEquals(
          new RevisionSearch.Result(5, null),
          new RevisionSearch(35_000, 70_000).advance(view, 100));
      assertEquals(
          new RevisionSearch.Result(0, null),
          new RevisionSearch(50_000, 70_000).advance(view, 100));
    }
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
