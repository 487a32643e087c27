package io.tidemark.member.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.peer.SubmitResult;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Randomized model test of leases under leader changes, stalls and lost entries, with a fake clock.
 * Checks the client's guarantees: a lease lives for its TTL from the response to its last renewal,
 * and expires soon after that while there is a leader.
 */
@Tag("slow")
class LeaseModelTest {
  private static final int SEEDS = Integer.getInteger("lease.seeds", 30);
  private static final long FIRST_SEED = Long.getLong("lease.seed", 1);
  private static final int STEPS = 120;

  /** The allowed expiry delay: the time for a response, and a tick for each of two roundings. */
  private static final long LATE_MILLIS = Lessor.RESPONSE_MILLIS + 2 * Lessor.TICK_MILLIS;

  @TempDir Path directory;

  @Test
  void leasesExpireEventuallyAndNeverEarly() {
    int expired = 0;
    for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      try (LessorHarness harness = new LessorHarness(directory.resolve("seed" + seed))) {
        expired += new Run(harness, seed).run();
      }
    }
    assertTrue(expired > SEEDS, "leases expired: " + expired);
  }

  /** The client's model of a lease. Times are in milliseconds of the fake clock. */
  private static final class ExpectedLease {
    final long ttl;

    /** The lease must not expire before this time. */
    long validUntil;

    /**
     * The time with a leader since the last possible renewal. It may exceed the TTL by {@code
     * allowance}.
     */
    long millisWithLeader;

    long allowance = LATE_MILLIS;

    ExpectedLease(long ttl, long now) {
      this.ttl = ttl;
      this.validUntil = now + ttl;
    }

    void resetAllowance() {
      millisWithLeader = 0;
      allowance = LATE_MILLIS;
    }
  }

  private record Response(long id, long at, List<Long> ttls) {}

  private static final class Run {
    private final LessorHarness harness;
    private final Random random;
    private final String name;
    private final Map<Long, ExpectedLease> leases = new HashMap<>();
    private final List<Response> responses = new ArrayList<>();
    private long term;
    private long nextId = 1;
    private boolean leading;
    private int expired;

    Run(LessorHarness harness, long seed) {
      this.harness = harness;
      this.random = new Random(seed);
      this.name = "-Dlease.seed=" + seed + " -Dlease.seeds=1";
    }

    int run() {
      for (int step = 0; step < STEPS; step++) {
        act();
        check();
      }
      becomeLeader();
      advance(20_000);
      check();
      assertEquals(Map.of(), leases, name);
      assertEquals(0, harness.stateMachine.leases().size(), name);
      return expired;
    }

    private void act() {
      switch (random.nextInt(14)) {
        case 9 -> harness.setQuorum(random.nextInt(3) > 0);
        case 10 -> stallDisk();
        case 0, 1 -> grant();
        case 2, 3, 4 -> renew();
        case 5 -> revoke();
        case 6 -> changeLeader();
        case 7 -> stall();
        case 8 -> dropEntry();
        default -> advance(100 + random.nextInt(1_500));
      }
    }

    private void grant() {
      long seconds = 2 + random.nextInt(5);
      long id = random.nextBoolean() ? nextId : 1 + random.nextLong(nextId);
      if (!leases.containsKey(id)) {
        harness.grant(id, seconds);
        leases.put(id, new ExpectedLease(seconds * 1_000, harness.millis()));
        nextId = Math.max(nextId, id + 1);
      }
    }

    private void renew() {
      for (int i = 0; i < 1 + random.nextInt(3) && nextId > 1; i++) {
        long id = 1 + random.nextLong(nextId - 1);
        var unused =
            harness
                .renew(id)
                .thenAccept(ttls -> responses.add(new Response(id, harness.millis(), ttls)));
        ExpectedLease expected = leases.get(id);
        if (expected != null) {
          expected.resetAllowance();
        }
      }
    }

    private void revoke() {
      if (!leases.isEmpty()) {
        long id = leases.keySet().iterator().next();
        harness.revoke(id);
        leases.remove(id);
      }
    }

    /**
     * Changes the leader. The old leader's entries in flight are committed either just in time or
     * in a later term.
     */
    private void changeLeader() {
      List<LessorHarness.SubmittedEntry> inFlight = List.copyOf(harness.submitted);
      harness.submitted.clear();
      if (random.nextBoolean()) {
        inFlight.forEach(harness::commit);
        inFlight = List.of();
      }
      leading = false;
      harness.setLeaderTerm(-1);
      harness.advanceTicking(random.nextInt(3_000));
      harness.submitted.clear();
      if (random.nextInt(3) > 0) {
        becomeLeader();
      }
      // These entries are from an older term and must have no effect.
      inFlight.forEach(submittedEntry -> harness.apply(submittedEntry.entry()));
    }

    private void becomeLeader() {
      term += 2;
      leading = true;
      harness.setLeaderTerm(term);
      for (ExpectedLease expected : leases.values()) {
        expected.resetAllowance();
        expected.allowance += LessorHarness.ELECTION_TIMEOUT.toMillis();
      }
    }

    private void stall() {
      long millis = 300 + random.nextInt(3_000);
      harness.stall(millis);
      harness.commitAll();
      // After a stall, the lessor defers expiries so that renewals can arrive.
      leases.values().forEach(expected -> expected.allowance += 1_000);
    }

    /** Time passes, and an entry stays in flight. */
    private void stallDisk() {
      harness.advanceTicking(random.nextInt(3_000));
    }

    private void dropEntry() {
      harness.runTasks();
      if (!harness.submitted.isEmpty()) {
        harness
            .submitted
            .remove()
            .result()
            .complete(random.nextBoolean() ? SubmitResult.REJECTED : SubmitResult.UNKNOWN);
        harness.runTasks();
        leases.values().forEach(expected -> expected.allowance += 1_000);
      }
    }

    private void advance(long millis) {
      harness.advanceCommitting(millis);
      if (leading) {
        leases.values().forEach(expected -> expected.millisWithLeader += millis);
      }
    }

    private void check() {
      responses.forEach(this::checkResponse);
      responses.clear();
      leases
          .entrySet()
          .removeIf(entry -> {
            ExpectedLease expected = entry.getValue();
            String what = name + ": lease " + entry.getKey() + " at " + harness.millis();
            if (harness.leaseExists(entry.getKey())) {
              assertTrue(
                  expected.millisWithLeader <= expected.ttl + expected.allowance,
                  () -> what + " has not expired");
              return false;
            }
            assertTrue(
                harness.millis() >= expected.validUntil,
                () -> what + " expired early; valid until " + expected.validUntil);
            expired++;
            return true;
          });
    }

    private void checkResponse(Response response) {
      ExpectedLease expected = leases.get(response.id);
      if (expected != null && !response.ttls.isEmpty()) {
        expected.resetAllowance();
        if (response.ttls.get(0) != Lessor.RETRY) {
          assertEquals(expected.ttl, response.ttls.get(0), name);
          expected.validUntil = Math.max(expected.validUntil, response.at + expected.ttl);
        }
      }
    }
  }
}
