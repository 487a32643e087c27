package io.tidemark.member.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.lease.Lease;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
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

  /** Asserts that a lease exists for this long and the response time, and at most a tick more. */
  private void assertExpiresAfter(long id, long millis) {
    harness().advanceCommitting(millis + Lessor.RESPONSE_MILLIS - 1);
    assertTrue(harness().leaseExists(id));
    harness().advanceCommitting(2 * Lessor.TICK_MILLIS);
    assertFalse(harness().leaseExists(id));
  }

  private Lease lease(long id) {
    return Objects.requireNonNull(harness().leases().find(id));
  }

  /** Advances until the lessor submits an entry, and returns it. */
  private LessorHarness.SubmittedEntry awaitEntry() {
    while (harness().submitted.isEmpty()) {
      harness().stall(Lessor.TICK_MILLIS);
    }
    return harness().submitted.remove();
  }

  @Test
  void aCopiedLeaseExpiresOnlyOnceItsTestAllowsIt() {
    harness().copied = true;
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().grant(6, 2);
    harness().advanceCommitting(10_000);
    assertTrue(harness().leaseExists(5));
    harness().lessor.setExpiryTest((id, _) -> id == 5);
    harness().advanceCommitting(1000);
    assertEquals(List.of(false, true), List.of(harness().leaseExists(5), harness().leaseExists(6)));
  }

  @Test
  void aFencedLeaderAcknowledgesNoRenewal() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().fenced = true;
    assertEquals(List.of(), harness().renew(5L).join());
    assertEquals(2000, harness().timeToLive(5));
  }

  @Test
  void aLeaseExpiresAtItsTtlAndNotBefore() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    assertExpiresAfter(5, 2000);
  }

  @Test
  void renewedLeasesNeedNoLogEntry() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    for (int second = 0; second < 1000; second++) {
      harness().advanceTicking(1000);
      assertEquals(List.of(2000L, 0L), harness().renew(5L, 6L).getNow(List.of()));
    }
    assertEquals(List.of(), List.copyOf(harness().submitted));
    assertExpiresAfter(5, 2000);
  }

  @Test
  void renewalWaitsForAQuorumAndCountsFromItsResponse() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1500);
    harness().setQuorum(false);
    CompletableFuture<List<Long>> response = harness().renew(5L);
    harness().advanceCommitting(1500);
    assertFalse(response.isDone());
    harness().setQuorum(true);
    assertEquals(List.of(2000L), response.join());
    assertExpiresAfter(5, 2000);
  }

  @Test
  void renewalFailsUnlessOneLeaderReceivesAndConfirmsIt() {
    harness().grant(5, 60);
    assertEquals(List.of(), harness().renew(5L).join());
    harness().setLeaderTerm(1);
    harness().setQuorum(false);
    CompletableFuture<List<Long>> response = harness().renew(5L);
    harness().elect();
    harness().setQuorum(true);
    assertEquals(List.of(), response.join());
  }

  @ParameterizedTest
  @ValueSource(ints = {100, 1000, 50_000})
  void newLeaderGrantsTheFullTtlAndAnElectionTimeout(int electionMillis) {
    harness().close();
    harness = new LessorHarness(directory.resolve("other"), Duration.ofMillis(electionMillis));
    harness().setLeaderTerm(1);
    harness().grant(5, 10);
    harness().advanceCommitting(9900);
    harness().elect();
    harness().advanceCommitting(4000);
    harness().elect();
    assertEquals(10_000 + electionMillis, harness().timeToLive(5));
    assertExpiresAfter(5, 10_000 + electionMillis);
  }

  @Test
  void leaseGetsACheckpointAfterFiveMinutesAndLosesItWithItsFirstRenewal() {
    harness().setLeaderTerm(1);
    harness().grant(5, 3600);
    harness().grant(6, 3600);
    harness().advanceTicking(LeaseDeadlines.CHECKPOINT_INTERVAL_MILLIS - 100);
    assertEquals(List.of(), List.copyOf(harness().submitted));
    harness().advanceCommitting(LeaseDeadlines.CHECKPOINT_INTERVAL_MILLIS + 100);
    harness().elect();
    assertEquals((3600 + 60 - 600 + 1) * 1000, harness().timeToLive(5));

    harness().grant(7, 10);
    assertEquals(List.of(Lessor.RETRY, 10_000L), harness().renew(5L, 7L).join());
    harness().commitAll();
    assertEquals(List.of(3_600_000L), harness().renew(5L).join());
    harness().elect();
    assertEquals(3_601_000, harness().timeToLive(5));
    assertEquals(3_061_000, harness().timeToLive(6));
  }

  /** The next leader may commit the checkpoint, even if this one has given up on its entry. */
  @ParameterizedTest
  @EnumSource(names = {"REJECTED", "UNKNOWN"})
  void renewalIsNotAcknowledgedWhileACheckpointMayBeInTheLog(SubmitResult result) {
    harness().setLeaderTerm(1);
    harness().grant(5, 3600);
    LessorHarness.SubmittedEntry checkpoint = awaitEntry();
    assertEquals(List.of(Lessor.RETRY), harness().renew(5L).join());
    checkpoint.result().complete(result);
    assertEquals(List.of(Lessor.RETRY), harness().renew(5L).join());
    harness().advanceCommitting(100);
    assertEquals(List.of(Lessor.RETRY), harness().renew(5L).join());
    harness().advanceCommitting(100);
    assertEquals(List.of(3_600_000L), harness().renew(5L).join());
    assertEquals(Lease.NO_CHECKPOINT, lease(5).checkpointMillis());
  }

  @ParameterizedTest
  @CsvSource({
    "3, 0.15",
    "3, 0.3",
    "10, 0.7",
    "10, 2",
    "10, 5",
    "10, 10",
    "60, 3",
    "60, 40",
    "3600, 20",
    "3600, 290"
  })
  void abandonedLeaseEndsHoweverOftenLeadersChange(long ttlSeconds, double termSeconds) {
    harness().setLeaderTerm(1);
    harness().advanceTicking(LeaseDeadlines.CHECKPOINT_INTERVAL_MILLIS);
    harness().grant(5, ttlSeconds);
    long start = harness().millis();
    while (harness().leaseExists(5)) {
      assertTrue(
          harness().millis() - start
              <= ((termSeconds < 1 ? 3 : 2) * ttlSeconds + 2 * termSeconds) * 1000);
      harness().advanceCommitting((long) (termSeconds * 1000));
      harness().elect();
    }
    assertTrue(harness().millis() - start > ttlSeconds * 1000);
  }

  @Test
  void punctualClientNeverWaitsForTheLogHoweverOftenLeadersChange() {
    harness().setLeaderTerm(1);
    harness().grant(5, 12);
    for (int second = 1; second <= 100; second++) {
      harness().advanceCommitting(1000);
      if (second % 3 == 0) {
        harness().elect();
      }
      if (second % 4 == 0) {
        assertEquals(List.of(12_000L), harness().renew(5L).join());
      }
    }
  }

  /**
   * Guards against a known bug of similar servers: lease revocations from a stalled former leader
   * were accepted.
   */
  @Test
  void expiryFromStalledLeaderDoesNotRevokeRenewedLease() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    LessorHarness.SubmittedEntry held = awaitEntry();
    harness().elect();
    assertEquals(List.of(2000L), harness().renew(5L).join());
    assertEquals(
        List.of(new CommandResult.Rejected(EtcdError.LEADER_CHANGED)), harness().commit(held));
    assertExpiresAfter(5, 2000);
  }

  /**
   * Guards against a known bug of similar servers: a keep-alive racing with the revocation of an
   * expired lease.
   */
  @Test
  void renewalAfterExpiryReturnsZeroTtl() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().grant(6, 60);
    LessorHarness.SubmittedEntry expiry = awaitEntry();
    assertEquals(List.of(Lessor.RETRY, 60_000L), harness().renew(5L, 6L).join());
    harness().commit(expiry);
    assertEquals(List.of(0L), harness().renew(5L).join());
  }

  @Test
  void expiryInFlightSparesALaterLeaseWithTheSameId() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    LessorHarness.SubmittedEntry expiry = awaitEntry();
    harness().revoke(5);
    harness().grant(5, 3);
    harness().commit(expiry);
    assertExpiresAfter(5, 3000);
  }

  @Test
  void stalledLeaderAcceptsRenewalsBeforeExpiring() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().grant(6, 2);
    harness().advanceCommitting(1000);
    harness().stall(3000);
    harness().commitAll();
    assertEquals(List.of(2000L), harness().renew(5L).join());
    harness().advanceCommitting(500);
    assertFalse(harness().leaseExists(6));
    assertExpiresAfter(5, 1500);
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
    harness().advanceCommitting(2200);
    assertEquals(leases, harness().stateMachine.leases().size());
    harness().stall(200);
  }

  @Test
  void retriesLostExpiry() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    awaitEntry().result().complete(SubmitResult.REJECTED);
    harness().runTasks();
    harness().advanceCommitting(1500);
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
    LessorHarness.SubmittedEntry inFlight = awaitEntry();
    assertEquals(1, inFlight.expiries().size());
    harness().alarm(AlarmType.CORRUPT, AlarmAction.ACTIVATE);
    assertEquals(new CommandResult.Rejected(EtcdError.CORRUPT), harness().commit(inFlight).get(0));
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

  @Test
  void countsEachRenewalOfExistingLeaseOnce() {
    harness().setLeaderTerm(1);
    harness().grant(5, 2);
    harness().advanceCommitting(1000);
    assertEquals(List.of(2000L, 0L), harness().renew(5L, 6L).join());
    assertEquals(List.of(2000L), harness().renew(5L).join());
    assertEquals(2000, harness().timeToLive(5));
    harness().advanceCommitting(5000);
    assertEquals(1, harness().registry.counter("etcd_debugging_lease_granted_total").getCount());
    assertEquals(2, harness().registry.counter("etcd_debugging_lease_renewed_total").getCount());
    assertEquals(
        1, harness().registry.counter("etcd_debugging_server_lease_expired_total").getCount());
    assertEquals(1, harness().registry.counter("etcd_debugging_lease_revoked_total").getCount());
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
      harness().revoke(id);
    }
    harness().advanceCommitting(500);
    assertEquals(1, harness().lessor.expiryQueueSize());
    harness().advanceCommitting(1800);
    assertFalse(harness().leaseExists(1));
  }
}
