package io.tidemark.raftcore.lease;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.lease.LeaseExpiry;
import io.tidemark.statemachine.lease.LeaseRenewals;
import io.tidemark.statemachine.lease.LeaseRenewals.Renewal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LessorTest {
  @TempDir Path directory;

  private @Nullable LessorHarness harness;

  @BeforeEach
  void open() {
    harness = new LessorHarness(directory);
  }

  @AfterEach
  void close() {
    harness().close();
  }

  private LessorHarness harness() {
    return Objects.requireNonNull(harness);
  }

  @Test
  void aLeaseExpiresAtItsTtlAndNotBefore() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1900);
    assertTrue(harness().leaseExists(5));
    harness().advanceCommitting(400);
    assertFalse(harness().leaseExists(5));
  }

  @Test
  void renewalCompletesOnApplyAndCountsFromArrival() throws Exception {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1500);
    CompletableFuture<long[]> response = harness().lessor.renew(new long[] {5, 6});
    harness().runTasks();
    assertFalse(response.isDone(), "nothing is committed yet");
    harness().commitAll();
    assertArrayEquals(new long[] {2, 0}, response.get());
    harness().advanceCommitting(1900);
    assertTrue(harness().leaseExists(5));
    harness().advanceCommitting(400);
    assertFalse(harness().leaseExists(5));
  }

  @Test
  void queuedRenewalCountsFromArrival() {
    harness().setLeaderTerm(1);
    harness().grant(5, 60);
    harness().advanceCommitting(1000);
    harness().lessor.renew(new long[] {5});
    harness().runTasks();
    harness().stall(100);
    long arrival = harness().clock.now();
    harness().lessor.renew(new long[] {5});
    harness().stall(300);
    assertEquals(1, harness().submitted.size(), "it waits for the entry that is on its way");
    harness().commitAll();
    assertEquals(
        arrival, Objects.requireNonNull(harness().stateMachine.leases().find(5)).renewedAt());
  }

  /** The harness's clock stands still, so a renewal that waited for a timer would not complete. */
  @Test
  void sequentialRenewalsTakeOneCommitEach() {
    harness().setLeaderTerm(1);
    harness().grant(5, 60);
    harness().commitAll();
    for (int i = 0; i < 10; i++) {
      CompletableFuture<long[]> response = harness().lessor.renew(new long[] {5});
      harness().runTasks();
      assertEquals(1, harness().submitted.size());
      harness().commit(harness().submitted.remove());
      assertArrayEquals(new long[] {60}, response.getNow(new long[0]));
    }
    assertEquals(0, harness().submitted.size());
  }

  @Test
  void batchesRenewalsWhileEntryIsInFlight() {
    harness().setLeaderTerm(1);
    harness().grant(5, 60);
    harness().advanceCommitting(1000);
    harness().lessor.renew(new long[] {5});
    harness().runTasks();
    CompletableFuture<long[]> second = harness().lessor.renew(new long[] {5});
    CompletableFuture<long[]> third = harness().lessor.renew(new long[] {5});
    harness().runTasks();
    assertEquals(1, harness().submitted.size());
    harness().commit(harness().submitted.remove());
    assertEquals(1, harness().submitted.size(), "the next entry follows the commit at once");
    LeaseRenewals renewals =
        assertInstanceOf(Command.RenewLeases.class, harness().submitted.element().commands().get(0))
            .renewals();
    assertEquals(2, renewals.renewals().size());
    harness().commitAll();
    assertTrue(second.isDone() && third.isDone());
  }

  @Test
  void checkpointsClockEverySecondWhileLeasesExist() {
    harness().setLeaderTerm(1);
    harness().advanceCommitting(5000);
    assertEquals(0, harness().stateMachine.leases().clock(), "no lease, no entry");
    harness().grant(5, 60);
    long from = harness().clock.now();
    for (int second = 0; second < 5; second++) {
      harness().advanceCommitting(1000);
      long lag = harness().clock.now() - harness().stateMachine.leases().clock();
      assertTrue(lag >= 0 && lag <= 1000, "the log is " + lag + " ms behind");
    }
    assertEquals(5000, harness().clock.now() - from);
  }

  @Test
  void newLeaderKeepsRemainingTtl() {
    harness().setLeaderTerm(1);
    harness().grant(5, 10);
    harness().advanceCommitting(6000);
    harness().setLeaderTerm(-1);
    harness().stall(30_000);
    harness().setLeaderTerm(3);
    harness().advanceCommitting(3900);
    assertTrue(harness().leaseExists(5), "what nobody led isn't counted");
    harness().advanceCommitting(1400);
    assertFalse(harness().leaseExists(5), "4 s were left, and the log was at most 1 s behind");
  }

  @Test
  void grantWithoutLoggedTimeKeepsFullTtl() {
    harness().setLeaderTerm(1);
    harness().grant(1, 60);
    harness().advanceCommitting(400_000 / 100);
    harness().setLeaderTerm(-1);
    harness().grant(5, 2);
    // Another leader tells a clock far ahead, without having seen the grant.
    harness().apply(new Command.RenewLeases(new LeaseRenewals(0, 900_000, List.of())));
    harness().setLeaderTerm(3);
    harness().advanceCommitting(1900);
    assertTrue(harness().leaseExists(5));
    harness().advanceCommitting(500);
    assertFalse(harness().leaseExists(5));
  }

  @Test
  void theClockNeverGoesBehindTheLog() {
    harness().apply(new Command.RenewLeases(new LeaseRenewals(0, 700_000, List.of())));
    harness().setLeaderTerm(1);
    assertTrue(harness().clock.now() >= 700_000);
  }

  /** known-bugs: revokes from a stalled leader accepted. */
  @Test
  void anExpiryOfAStalledLeaderDoesNothingToARenewedLease() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(200);
    harness().advanceTicking(2500);
    LessorHarness.SubmittedEntry held = harness().submitted.remove();
    assertEquals(1, harness().stateMachine.leases().size());
    // While it waits the lease is renewed by another leader, whose entries come first.
    harness().setLeaderTerm(-1);
    long now = harness().clock.now();
    harness()
        .apply(
            new Command.RenewLeases(new LeaseRenewals(0, now, List.of(new Renewal(5, now - 100)))));
    harness().setLeaderTerm(4);
    List<CommandResult> outcomes = harness().apply(held.entry());
    for (CommandResult commandResult : outcomes) {
      assertEquals(new CommandResult.Rejected(EtcdError.LEADER_CHANGED), commandResult);
    }
    assertTrue(harness().leaseExists(5));
  }

  /** known-bugs: keepalive racing revoke. */
  @Test
  void aRenewalThatIsInTheLogFirstWins() throws Exception {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1900);
    assertTrue(harness().leaseExists(5));
    long renewedAt = Objects.requireNonNull(harness().stateMachine.leases().find(5)).renewedAt();
    CompletableFuture<long[]> response = harness().lessor.renew(new long[] {5});
    harness().runTasks();
    harness().commitAll();
    assertArrayEquals(new long[] {2}, response.get());
    assertEquals(
        List.of(new CommandResult.Rejected(EtcdError.LEASE_NOT_FOUND)),
        harness()
            .apply(
                new Command.ExpireLease(
                    new LeaseExpiry(1, harness().clock.now() + 500, 5, renewedAt))));
    assertTrue(harness().leaseExists(5));
  }

  /** And the other way round: who is too late hears so. */
  @Test
  void renewalAfterExpiryReturnsZeroTtl() throws Exception {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(2500);
    assertFalse(harness().leaseExists(5));
    CompletableFuture<long[]> response = harness().lessor.renew(new long[] {5});
    harness().advanceCommitting(100);
    assertArrayEquals(new long[] {0}, response.get());
  }

  @Test
  void stalledLeaderAcceptsRenewalsBeforeExpiring() throws Exception {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1000);
    harness().stall(3000);
    harness().commitAll();
    assertTrue(harness().leaseExists(5), "it may have slept through the renewal");
    CompletableFuture<long[]> response = harness().lessor.renew(new long[] {5});
    harness().advanceCommitting(100);
    assertArrayEquals(new long[] {2}, response.get());
    harness().advanceCommitting(1800);
    assertTrue(harness().leaseExists(5));
    harness().advanceCommitting(500);
    assertFalse(harness().leaseExists(5));
  }

  /** Whatever it does first after a pause, a look that was due or an answer that came meanwhile. */
  @Test
  void stalledLeaderProposesNoExpiryBeforeNextTick() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1000);
    harness().lessor.renew(new long[] {5});
    harness().commitAll();
    harness().lessor.renew(new long[] {5});
    assertEquals(0, harness().submitted.size(), "the poll is queued but has not run");
    harness().advanceWithoutTick(3000);
    LessorHarness.SubmittedEntry renewal = harness().submitted.remove();
    assertEquals(List.of(), renewal.expiries());
    harness().advanceWithoutTick(3000);
    harness().commit(renewal);
    for (LessorHarness.SubmittedEntry submittedEntry : harness().submitted) {
      assertEquals(List.of(), submittedEntry.expiries());
    }
    assertTrue(harness().leaseExists(5));
  }

  @Test
  void leaseExpiresAfterStallGracePeriod() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1000);
    harness().stall(3000);
    harness().advanceCommitting(700);
    assertFalse(harness().leaseExists(5));
  }

  /** More than ten thousand a second, and time in between for what else there is. */
  @Test
  void massExpiryIsBatchedAndRateLimited() {
    expireTogether(2000);
    int entries = 0;
    while (harness().stateMachine.leases().size() > 0) {
      LessorHarness.SubmittedEntry entry = harness().submitted.remove();
      assertTrue(entry.expiries().size() <= 128);
      entries++;
      harness().commit(entry);
      assertEquals(0, harness().submitted.size(), "11 ms have to pass");
      harness().advanceWithoutTick(11);
    }
    assertEquals(16, entries);
  }

  @Test
  void expiryRateCatchesUpAfterPause() {
    expireTogether(2000);
    harness().commit(harness().submitted.remove());
    harness().advanceWithoutTick(55);
    int entries = 0;
    while (!harness().submitted.isEmpty()) {
      harness().commit(harness().submitted.remove());
      entries++;
    }
    assertEquals(5, entries);
    harness().advanceWithoutTick(10);
    assertEquals(0, harness().submitted.size());
    harness().advanceWithoutTick(1);
    assertEquals(1, harness().submitted.size());
  }

  /** Leases that are over, with the first entry about them on its way. */
  private void expireTogether(int leases) {
    harness().setLeaderTerm(1);
    for (int id = 1; id <= leases; id++) {
      harness().grant(id, 2);
    }
    harness().advanceCommitting(1900);
    assertEquals(leases, harness().stateMachine.leases().size());
    harness().stall(200);
  }

  @Test
  void anExpiryThatGotLostIsTriedAgain() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1900);
    harness().stall(300);
    harness().submitted.remove().result().complete(SubmitResult.REJECTED);
    harness().runTasks();
    harness().advanceCommitting(1500);
    assertFalse(harness().leaseExists(5));
  }

  @Test
  void aGrantIsLoggedEvenIfTheFirstEntryGotLost() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().stall(100);
    harness().submitted.remove().result().complete(SubmitResult.UNKNOWN);
    harness().runTasks();
    harness().advanceCommitting(1500);
    assertTrue(Objects.requireNonNull(harness().stateMachine.leases().find(5)).hasLoggedRenewal());
    harness().advanceCommitting(2000);
    assertFalse(harness().leaseExists(5));
  }

  @Test
  void manyKeysAreSpreadOverEntries() {
    harness().setLeaderTerm(1);
    for (int id = 1; id <= 4; id++) {
      harness().grant(id, 2);
      harness().put(id + "/", 1100, id);
    }
    harness().advanceCommitting(1900);
    assertEquals(4, harness().stateMachine.leases().size());
    harness().stall(400);
    harness().commit(harness().submitted.remove());
    assertEquals(2, harness().stateMachine.leases().size(), "2200 keys are enough for one entry");
    harness().advanceCommitting(Lessor.TICK_MILLIS);
    assertEquals(0, harness().stateMachine.leases().size());
  }

  /** Applying refuses to end leases then, so that proposing it would go on for ever. */
  @Test
  void corruptAlarmSuspendsExpiryUntilDisarmed() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().grant(6, 2);
    harness().alarm(AlarmType.CORRUPT, AlarmAction.ACTIVATE);
    for (int tick = 0; tick < 50; tick++) {
      harness().stall(Lessor.TICK_MILLIS);
      for (LessorHarness.SubmittedEntry submittedEntry : harness().submitted) {
        assertEquals(List.of(), submittedEntry.expiries());
      }
      harness().commitAll();
    }
    assertTrue(harness().leaseExists(5) && harness().leaseExists(6));
    harness().alarm(AlarmType.CORRUPT, AlarmAction.DEACTIVATE);
    harness().advanceCommitting(Lessor.TICK_MILLIS);
    assertFalse(harness().leaseExists(5) || harness().leaseExists(6));
  }

  /** What was on its way when the alarm was raised is refused, and comes again after it. */
  @Test
  void retriesExpiryRejectedByCorruptAlarm() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1900);
    harness().stall(300);
    LessorHarness.SubmittedEntry inFlight = harness().submitted.remove();
    assertEquals(1, inFlight.expiries().size());
    harness().alarm(AlarmType.CORRUPT, AlarmAction.ACTIVATE);
    assertEquals(new CommandResult.Rejected(EtcdError.CORRUPT), harness().commit(inFlight).get(1));
    harness().advanceCommitting(3000);
    harness().alarm(AlarmType.CORRUPT, AlarmAction.DEACTIVATE);
    harness().advanceCommitting(1000);
    assertFalse(harness().leaseExists(5));
  }

  /** Ending leases makes room, so a full store must not keep them. */
  @Test
  void noSpaceAlarmDoesNotBlockExpiry() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().alarm(AlarmType.NOSPACE, AlarmAction.ACTIVATE);
    harness().advanceCommitting(2300);
    assertFalse(harness().leaseExists(5));
  }

  /**
   * The first logging of a grant is no renewal, and neither is a question for a lease that is gone.
   */
  @Test
  void everyRenewalOfALivingLeaseIsCountedOnce() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1000);
    harness().lessor.renew(new long[] {5, 6});
    harness().lessor.renew(new long[] {5});
    harness().advanceCommitting(5000);
    assertEquals(1, harness().metrics.granted());
    assertEquals(2, harness().metrics.renewed());
    assertEquals(1, harness().metrics.expired());
    assertEquals(1, harness().metrics.revoked());
  }

  /** That clock may have been ahead of the log's, or behind it. */
  @Test
  void failsRenewalQueuedBeforeBecomingLeader() {
    harness().grant(5, 60);
    CompletableFuture<long[]> early = harness().lessor.renew(new long[] {5});
    harness().setLeaderTerm(3);
    assertTrue(early.isCompletedExceptionally());
  }

  @ParameterizedTest
  @CsvSource({"600, 600", "1000, 1000", "3000, 1000", "50000, 1000"})
  void newLeaderDefersExpiryByElectionTimeoutUpToOneSecond(int electionMillis, int heldMillis) {
    try (LessorHarness harness =
        new LessorHarness(directory.resolve("held"), Duration.ofMillis(electionMillis))) {
      harness.setLeaderTerm(1);
      harness.grant(5, 2);
      harness.advanceCommitting(1900);
      harness.lessor.renew(new long[] {6}); // has the log know that little is left
      harness.advanceCommitting(100);
      harness.setLeaderTerm(-1);
      harness.setLeaderTerm(3);
      harness.advanceCommitting(heldMillis - 100);
      assertTrue(harness.leaseExists(5));
      harness.advanceCommitting(200);
      assertFalse(harness.leaseExists(5));
    }
  }

  /** Theirs has run on while nobody led. */
  @Test
  void aNewLeadersFirstEntrySetsTheClockOfItsFollowers() {
    harness().setLeaderTerm(1);
    harness().grant(5, 60);
    harness().advanceCommitting(3000);
    long logged = harness().stateMachine.leases().clock();
    harness().setLeaderTerm(-1);
    harness().setLeaderTerm(3);
    harness().commitAll();
    assertEquals(logged + 1, harness().stateMachine.leases().clock());
  }

  @ParameterizedTest
  @ValueSource(ints = {50, 100, 190, 500})
  void leasesExpireWithShortElectionTimeout(int millis) {
    try (LessorHarness quick =
        new LessorHarness(directory.resolve("quick"), Duration.ofMillis(millis))) {
      quick.setLeaderTerm(1);
      quick.grant(5, 2);
      quick.advanceCommitting(1900);
      assertTrue(quick.leaseExists(5));
      quick.advanceCommitting(400);
      assertFalse(quick.leaseExists(5));
    }
  }

  @Test
  void prunesRevokedLeasesFromExpiryQueue() {
    harness().setLeaderTerm(1);
    harness().grant(1, 2);
    for (int id = 2; id <= 5000; id++) {
      harness().grant(id, 86_400);
      harness().apply(new Command.LeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
    }
    harness().advanceCommitting(500);
    assertEquals(1, harness().lessor.expiryQueueSize());
    harness().advanceCommitting(1800);
    assertFalse(harness().leaseExists(1));
  }

  @Test
  void renewalsOfALostLeadershipFail() {
    CompletableFuture<long[]> never = harness().lessor.renew(new long[] {5});
    harness().runTasks();
    assertThrows(ExecutionException.class, never::get);
    harness().setLeaderTerm(1);
    harness().grant(5, 60);
    harness().advanceCommitting(100);
    CompletableFuture<long[]> inFlight = harness().lessor.renew(new long[] {5});
    harness().runTasks();
    harness().stall(20);
    harness().setLeaderTerm(-1);
    assertThrows(ExecutionException.class, inFlight::get);
  }
}
