package io.tidemark.member.lease;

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
    assertEquals(1, harness().submitted.size(), "the renewal waits for the entry in flight");
    harness().commitAll();
    assertEquals(
        arrival, Objects.requireNonNull(harness().stateMachine.leases().find(5)).renewedAt());
  }

  /** The fake clock does not advance, so a renewal that waited for a timer would never complete. */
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
    assertEquals(
        1, harness().submitted.size(), "the next entry is submitted immediately after the commit");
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
    assertEquals(0, harness().stateMachine.leases().clock(), "no checkpoints without leases");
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
    assertTrue(harness().leaseExists(5), "time without a leader is not counted");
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
    // Another leader logs a much later clock without having seen the grant.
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

  /**
   * Guards against a known bug of similar servers: lease revocations from a stalled former leader
   * were accepted.
   */
  @Test
  void expiryFromStalledLeaderDoesNotRevokeRenewedLease() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(200);
    harness().advanceTicking(2500);
    LessorHarness.SubmittedEntry held = harness().submitted.remove();
    assertEquals(1, harness().stateMachine.leases().size());
    // Meanwhile another leader renews the lease, and its entries are committed first.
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

  /**
   * Guards against a known bug of similar servers: a keep-alive racing with the revocation of an
   * expired lease.
   */
  @Test
  void renewalCommittedBeforeExpiryWins() throws Exception {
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

  /** The opposite order of the race: a late renewal is notified that the lease has expired. */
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
    assertTrue(harness().leaseExists(5), "a renewal may have been delayed by the stall");
    CompletableFuture<long[]> response = harness().lessor.renew(new long[] {5});
    harness().advanceCommitting(100);
    assertArrayEquals(new long[] {2}, response.get());
    harness().advanceCommitting(1800);
    assertTrue(harness().leaseExists(5));
    harness().advanceCommitting(500);
    assertFalse(harness().leaseExists(5));
  }

  /** The first step after a stall may be a queued poll or a submit result, not a tick. */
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

  /** Over 10,000 leases expire per second, with gaps between the entries for other work. */
  @Test
  void massExpiryIsBatchedAndRateLimited() {
    expireTogether(2000);
    int entries = 0;
    while (harness().stateMachine.leases().size() > 0) {
      LessorHarness.SubmittedEntry entry = harness().submitted.remove();
      assertTrue(entry.expiries().size() <= 128);
      entries++;
      harness().commit(entry);
      assertEquals(0, harness().submitted.size(), "the next expiry entry is due in 11 ms");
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

  /** Grants leases that expire together, and advances until the first expiry entry is in flight. */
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
  void retriesLostExpiry() {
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
  void logsGrantTimeAfterLostEntry() {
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
    assertEquals(
        2, harness().stateMachine.leases().size(), "2200 keys use up the budget of one entry");
    harness().advanceCommitting(Lessor.TICK_MILLIS);
    assertEquals(0, harness().stateMachine.leases().size());
  }

  /**
   * The state machine rejects expiries under this alarm, so proposing them would repeat endlessly.
   */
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

  /**
   * An expiry in flight when the alarm is raised is rejected, and is retried after the alarm is
   * disarmed.
   */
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

  /** Lease expiry frees space, so an exceeded quota must not block it. */
  @Test
  void noSpaceAlarmDoesNotBlockExpiry() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().alarm(AlarmType.NOSPACE, AlarmAction.ACTIVATE);
    harness().advanceCommitting(2300);
    assertFalse(harness().leaseExists(5));
  }

  /**
   * Logging a grant's start time does not count as a renewal, nor does a keep-alive for an unknown
   * lease.
   */
  @Test
  void countsEachRenewalOfExistingLeaseOnce() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1000);
    harness().lessor.renew(new long[] {5, 6});
    harness().lessor.renew(new long[] {5});
    harness().advanceCommitting(5000);
    assertEquals(1, harness().registry.counter("etcd_debugging_lease_granted_total").getCount());
    assertEquals(2, harness().registry.counter("etcd_debugging_lease_renewed_total").getCount());
    assertEquals(
        1, harness().registry.counter("etcd_debugging_server_lease_expired_total").getCount());
    assertEquals(1, harness().registry.counter("etcd_debugging_lease_revoked_total").getCount());
  }

  /** The renewal carries the follower's clock, which may be ahead of or behind the logged clock. */
  @Test
  void failsRenewalQueuedBeforeBecomingLeader() {
    harness().grant(5, 60);
    CompletableFuture<long[]> early = harness().lessor.renew(new long[] {5});
    harness().setLeaderTerm(3);
    assertTrue(early.isCompletedExceptionally());
  }

  @ParameterizedTest
  @CsvSource({"600, 600", "1000, 1000", "3000, 1000", "50000, 1000"})
  void newLeaderDefersExpiryByElectionTimeoutUpToOneSecond(int electionMillis, int graceMillis) {
    try (LessorHarness harness =
        new LessorHarness(directory.resolve("held"), Duration.ofMillis(electionMillis))) {
      harness.setLeaderTerm(1);
      harness.grant(5, 2);
      harness.advanceCommitting(1900);
      harness.lessor.renew(new long[] {6}); // checkpoints the clock just before lease 5 expires
      harness.advanceCommitting(100);
      harness.setLeaderTerm(-1);
      harness.setLeaderTerm(3);
      harness.advanceCommitting(graceMillis - 100);
      assertTrue(harness.leaseExists(5));
      harness.advanceCommitting(200);
      assertFalse(harness.leaseExists(5));
    }
  }

  /** The followers' clocks kept running while there was no leader. */
  @Test
  void firstEntryOfNewLeaderResetsFollowerClocks() {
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
    try (LessorHarness shortTimeout =
        new LessorHarness(directory.resolve("quick"), Duration.ofMillis(millis))) {
      shortTimeout.setLeaderTerm(1);
      shortTimeout.grant(5, 2);
      shortTimeout.advanceCommitting(1900);
      assertTrue(shortTimeout.leaseExists(5));
      shortTimeout.advanceCommitting(400);
      assertFalse(shortTimeout.leaseExists(5));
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
  void failsRenewalsOnLeadershipLoss() {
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
