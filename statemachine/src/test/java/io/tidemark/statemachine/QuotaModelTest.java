package io.tidemark.statemachine;

import static io.tidemark.statemachine.QuotaCommands.count;
import static io.tidemark.statemachine.QuotaCommands.deleteQuota;
import static io.tidemark.statemachine.QuotaCommands.setQuota;
import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ApplyLimits;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.quota.PrefixQuota;
import io.tidemark.statemachine.quota.QuotaTable;
import io.tidemark.statemachine.quota.QuotaUsage;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the usage of quotas with a model that reads every revision, under random transactions,
 * leases, deferred deletions, compactions and restarts. Counts arrive late, twice or never.
 */
@Tag("simulation")
final class QuotaModelTest {
  /** Has its quota from the start, and is held to it. */
  private static final String TENANT = "a/";

  private static final long TENANT_BYTES = 12_000;
  private static final long TENANT_KEYS = 10;

  /** The second and third get and lose their quotas. The last never has one. */
  private static final List<String> PREFIXES = List.of(TENANT, "b/", "c", "d/");

  /** An entry is full after a few deletions, and defers the others. */
  private static final SupportedLevels LEVELS = deferringEarly();

  private final List<Command> lateCounts = new ArrayList<>();
  private int rejections;
  private int deferrals;

  private static SupportedLevels deferringEarly() {
    FeatureLevel level = FeatureLevel.LEVEL_2;
    ApplyLimits limits = new ApplyLimits(1 << 20, 3000, 1 << 20, 1000, 100, 8192, 100, 100, 1000);
    return new SupportedLevels(
        List.of(
            FeatureLevel.BASELINE,
            new FeatureLevel(2, level.release(), level.commandKinds(), limits)));
  }

  @Test
  void usageIsExact() {
    LongStream.rangeClosed(1, 4).forEach(this::simulate);
    assertTrue(rejections > 0 && deferrals > 0, "must cover full quotas and deferred deletions");
  }

  @Test
  @Tag("long")
  void usageIsExactForManySeeds() {
    new Random().longs(200).forEach(this::simulate);
  }

  private void simulate(long seed) {
    Random random = new Random(seed);
    lateCounts.clear();
    try (StateMachineFixture fixture = new StateMachineFixture(LEVELS)) {
      fixture.apply(Command.of(m -> m.setRaiseFeatureLevel(FeatureLevel.LEVEL_2.toRequest())));
      fixture.apply(setQuota(TENANT, TENANT_BYTES, TENANT_KEYS));
      for (int step = 1; step <= 500; step++) {
        step(fixture, random);
        if (step % 20 == 0) {
          verify(fixture);
        }
      }
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError("seed " + seed, failure);
    }
  }

  private void step(StateMachineFixture fixture, Random random) {
    int roll = random.nextInt(100);
    if (roll < 10) {
      lateCounts.add(count(fixture.store()));
    } else if (roll == 10) {
      fixture.reopen();
    } else {
      long revision = fixture.store().revision();
      long progress = fixture.store().deletionProgress();
      Command[] entry =
          Stream.generate(() -> command(random, revision))
              .limit(1 + random.nextInt(4))
              .toArray(Command[]::new);
      for (CommandResult result : fixture.applyWithoutResponding(entry)) {
        rejections += result instanceof CommandResult.RejectedByQuota ? 1 : 0;
      }
      deferrals += fixture.store().deletionProgress() > progress ? 1 : 0;
    }
  }

  private Command command(Random random, long revision) {
    int roll = random.nextInt(100);
    long lease = 1 + random.nextInt(2);
    String prefix = PREFIXES.get(1 + random.nextInt(2));
    if (roll < 55) {
      return Command.put(put(random));
    } else if (roll < 70) {
      RequestOp nested = op(TestRequests.txn(op(put(random)), op(put(random))));
      RequestOp last = random.nextInt(4) == 0 ? op(delete(random)) : op(put(random));
      return Command.txn(TestRequests.txn(nested, op(TestRequests.txn(last))));
    } else if (roll < 74) {
      return Command.deleteRange(delete(random));
    } else if (roll < 82) {
      return Command.of(
          m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(lease).setTTL(9)));
    } else if (roll < 84) {
      return Command.of(m -> m.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease)));
    } else if (roll < 87) {
      return Command.of(m -> m.setCompact(TestRequests.compact(revision - random.nextInt(20))));
    } else if (roll < 90) {
      return setQuota(prefix, random.nextInt(100_000), random.nextInt(20));
    } else if (roll < 91 || lateCounts.isEmpty()) {
      return deleteQuota(prefix);
    }
    return lateCounts.get(Math.max(0, lateCounts.size() - 1 - random.nextInt(3)));
  }

  private static String key(Random random) {
    return PREFIXES.get(random.nextInt(PREFIXES.size())) + random.nextInt(12);
  }

  private static PutRequest put(Random random) {
    PutRequest.Builder put =
        PutRequest.newBuilder().setKey(bytes(key(random))).setLease(random.nextInt(3));
    return random.nextInt(10) == 0
        ? put.setIgnoreValue(true).build()
        : put.setValue(bytes("v".repeat(random.nextInt(random.nextBoolean() ? 20 : 700)))).build();
  }

  private static DeleteRangeRequest delete(Random random) {
    return TestRequests.delete(key(random), List.of("", key(random), "\0").get(random.nextInt(3)));
  }

  private static void verify(StateMachineFixture fixture) {
    fixture.apply(count(fixture.store()));
    try (ReadView view = fixture.store().view()) {
      List<PrefixQuota> quotas = fixture.stateMachine().quotas().all();
      assertEquals(QuotaTable.read(view), quotas);
      for (PrefixQuota quota : quotas) {
        assertEquals(model(view, KeyRange.prefix(quota.prefix())), quota.usage(), quota::toString);
      }
      QuotaUsage tenant = quotas.getFirst().usage();
      assertTrue(
          tenant.bytes() <= TENANT_BYTES * 11 / 10 && tenant.keys() <= TENANT_KEYS,
          tenant::toString);
    }
  }

  /** Compares the keys of each readable revision with those of the one before. */
  private static QuotaUsage model(ReadView view, KeyRange range) {
    Map<String, KeyValue> keys = Map.of();
    long history = 0;
    for (long revision = Math.max(1, view.compactRevision());
        revision <= view.revision();
        revision++) {
      Map<String, KeyValue> next = new HashMap<>();
      view.forEach(range, revision, true, kv -> next.put(kv.getKey().toStringUtf8(), kv) == null);
      for (Map.Entry<String, KeyValue> old : keys.entrySet()) {
        KeyValue now = next.get(old.getKey());
        history += old.getValue().equals(now) ? 0 : size(old.getValue());
        history += now == null ? deletionSize(old.getValue()) : 0;
      }
      keys = next;
    }
    return new QuotaUsage(
        keys.size(),
        keys.values().stream().mapToLong(QuotaModelTest::size).sum(),
        history,
        keys.values().stream().mapToLong(QuotaModelTest::deletionSize).sum());
  }

  private static long size(KeyValue kv) {
    return deletionSize(kv) + kv.getValue().size();
  }

  private static long deletionSize(KeyValue kv) {
    return 48 + 2L * kv.getKey().size();
  }
}
