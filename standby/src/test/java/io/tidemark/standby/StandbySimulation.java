package io.tidemark.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Sets;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.standby.SimulatedNetwork.Fault;
import io.tidemark.standby.SimulatedThreads.Actor;
import io.tidemark.standby.cluster.Source;
import io.tidemark.standby.cluster.StandbyException;
import io.tidemark.standby.promotion.PromotionDriver;
import io.tidemark.statemachine.cluster.FenceAlarm;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run: clients use a model of etcd, a standby follows it, and an operator promotes the standby
 * and does what its messages say. One chosen call of the first promotion meets a chosen fault, and
 * other calls meet random faults. The faults then end, and everything must settle.
 */
final class StandbySimulation implements AutoCloseable {
  /** What else happens to the source. */
  enum Scenario {
    ORDINARY,
    /** A job disarms or raises alarms, during and after the promotion. */
    BACKGROUND_TASK,
    /** The source has a CORRUPT alarm, whose effect a NOSPACE alarm has ended in etcd 3.5. */
    OWN_ALARMS,
    /** A value changes without a revision, and the operator first tries {@code --force}. */
    DIVERGED
  }

  private static final long RENEWED_LEASE = 1;
  private static final long ABANDONED_LEASE = 2;
  private static final Duration TTL = Duration.ofSeconds(ModelEtcd.LEASE_TTL_SECONDS);
  private static final Duration SETTLING_TIME = Duration.ofSeconds(45);
  private static final String ABORT_ADVICE = "`standby promote --abort`";

  private final Random random;
  private final Scenario scenario;
  private final SimulatedThreads threads = new SimulatedThreads();
  private final SimulatedNetwork network;
  private final ModelEtcd etcd;
  private final Source source;
  private final SimulatedStandby cluster;
  private final List<String> trace = new ArrayList<>();
  private final List<Actor> member = new ArrayList<>();
  private final Set<String> intruders = new HashSet<>();
  private final Set<Long> expired = new HashSet<>();
  private LeaderTasks tasks;
  private @Nullable Actor command;
  private boolean calm;
  private boolean stopped;
  private long quietUntilNanos;
  private int calls;
  private int callsOfFirstPromotion;

  StandbySimulation(Path directory, long seed, Scenario scenario, String version) {
    this.random = new Random(seed);
    this.scenario = scenario;
    this.network = new SimulatedNetwork(threads, random);
    this.etcd = new ModelEtcd(version);
    this.source = new SimulatedSource(etcd, network, threads);
    this.cluster = new SimulatedStandby(directory, threads, network);
    cluster.onApplied = this::onApplied;
    this.tasks = new LeaderTasks(cluster, source);
    network.crashMember = this::restartMember;
  }

  /** Returns what has happened, for a failure's message. */
  List<String> trace() {
    return trace;
  }

  /** Returns how many calls the first promotion has made. */
  int callsOfFirstPromotion() {
    return callsOfFirstPromotion;
  }

  private void log(String event) {
    trace.add("%7.3f %s".formatted(threads.nanos() / 1e9, event));
  }

  /**
   * Runs to the end, and throws an {@link AssertionError} at the first violation.
   *
   * @param step the call of the first promotion that meets the fault
   */
  void run(int step, Fault fault) {
    int faultsPerThousand = random.nextInt(3) * 5;
    network.faults =
        () -> {
          boolean ofCommand = threads.current() == command;
          Fault chosen = null;
          if (ofCommand && calls++ == step && !calm) {
            chosen = fault;
          } else if (!calm
              && (!ofCommand || calls > step)
              && random.nextInt(1000) < faultsPerThousand * (ofCommand ? 4 : 1)) {
            chosen = Fault.values()[random.nextInt(Fault.values().length)];
          }
          if (chosen != null) {
            log(chosen + (ofCommand ? " in call " + (calls - 1) + " of the operator" : ""));
          }
          return chosen;
        };
    cluster.latePromotions = step == Integer.MAX_VALUE ? 0 : random.nextInt(3);
    threads.run(this::operate);
  }

  private void operate() {
    etcd.put("fixed", "value", 0);
    for (long lease : List.of(RENEWED_LEASE, ABANDONED_LEASE)) {
      etcd.leaseDeadlineNanos.put(lease, TTL.toNanos());
      etcd.put("lock/" + lease, "", lease);
    }
    restartMember();
    threads.start(this::useSource);
    threads.start(this::expireCopiedLeases);
    threads.pause(network.upTo(8000));
    settle("the standby to follow", () -> cluster.hasReached(etcd.revision));
    upset();

    if (scenario == Scenario.DIVERGED) {
      run("promote --force");
    }
    boolean aborted = promoteOrAbort();
    if (aborted && random.nextBoolean()) {
      aborted = promoteOrAbort(); // among the late requests of the first attempt
    }
    threads.pause(network.upTo(10_000));
    calm = true;
    cluster.latePromotions = 0;
    threads.pause(Duration.ofSeconds(20)); // all late requests arrive
    if (aborted) {
      checkAborted();
      if (canBePromoted()) {
        assertEquals("", run("promote"), "a promotion without a fault");
      }
    }
    if (!cluster.isActive()) {
      checkPromoted();
    }
  }

  private void settle(String what, BooleanSupplier condition) {
    boolean wasCalm = calm;
    calm = true;
    assertTrue(
        threads.await(condition, SETTLING_TIME),
        () -> "waited in vain for " + what + ": " + status());
    calm = wasCalm;
  }

  private boolean canBePromoted() {
    return scenario != Scenario.DIVERGED && !(scenario == Scenario.OWN_ALARMS && etcd.isOld());
  }

  private void upset() {
    switch (scenario) {
      case ORDINARY -> {}
      case BACKGROUND_TASK ->
          threads.start(() -> {
            for (threads.pause(network.upTo(1500)); !calm; threads.pause(network.upTo(5000))) {
              disturbFence();
            }
          });
      case OWN_ALARMS ->
          Stream.of(AlarmType.CORRUPT, AlarmType.NOSPACE).forEach(this::raiseOwnAlarm);
      case DIVERGED -> etcd.corrupt("fixed");
    }
  }

  private void raiseOwnAlarm(AlarmType type) {
    etcd.alarm(
        AlarmRequest.AlarmAction.ACTIVATE,
        AlarmMember.newBuilder().setMemberID(1).setAlarm(type).build());
  }

  private void disturbFence() {
    if (etcd.alarms.stream().noneMatch(FenceAlarm::isFence) || random.nextBoolean()) {
      log("a job disarms all alarms");
      List.copyOf(etcd.alarms)
          .forEach(alarm -> etcd.alarm(AlarmRequest.AlarmAction.DEACTIVATE, alarm));
    } else {
      log("the source runs out of space");
      raiseOwnAlarm(AlarmType.NOSPACE);
    }
  }

  /** Returns whether the operator has given up, and the abort has been confirmed. */
  private boolean promoteOrAbort() {
    String error = run("promote");
    callsOfFirstPromotion = callsOfFirstPromotion == 0 ? calls : callsOfFirstPromotion;
    boolean aborts = false;
    for (int tries = 0; !error.isEmpty() && cluster.isActive(); tries++) {
      assertFalse(error.contains("alarm disarm"), error);
      assertTrue(tries < 30, error);
      if (aborts && error.contains("The promotion is void")) {
        return true;
      }
      aborts |= tries >= 3 || (error.contains(ABORT_ADVICE) && random.nextInt(3) == 0);
      threads.pause(network.upTo(2000));
      error = run(aborts ? "promote --abort" : "promote");
    }
    return aborts && error.isEmpty();
  }

  /** Runs a command on the member, and returns its error or an empty string. */
  private String run(String words) {
    log("the operator runs " + words);
    boolean aborts = words.endsWith("--abort");
    PromoteStandbyRequest request =
        PromoteStandbyRequest.newBuilder().setForce(words.endsWith("--force")).build();
    AtomicReference<String> error =
        new AtomicReference<>("the member has died; repeat, or run " + ABORT_ADVICE);
    Actor started =
        threads.start(() -> {
          try (PromotionDriver driver = new PromotionDriver(cluster, source, () -> {})) {
            cluster.catchUp();
            if (cluster.isActive()) {
              var unused = aborts ? driver.abort() : driver.promote(request, 0);
              error.set("");
            } else {
              error.set(aborts ? "already promoted" : "");
            }
          } catch (IOException | StatusRuntimeException | StandbyException e) {
            error.set(StandbyException.describe(e));
          }
        });
    command = started;
    member.add(started);
    assertTrue(threads.await(() -> !started.isAlive(), Duration.ofMinutes(5)), "the command hangs");
    log("result: " + error.get());
    return String.valueOf(error.get());
  }

  /** The old leader sometimes lives on for a while, as if it were only deposed. */
  private void restartMember() {
    List<Actor> old = List.copyOf(member);
    if (random.nextBoolean()) {
      old.forEach(Actor::kill);
    } else if (threads.current() == command) {
      threads.current().kill();
    }
    threads.start(() -> {
      threads.pause(network.upTo(3000));
      old.forEach(Actor::kill);
    });
    member.clear();
    tasks = new LeaderTasks(cluster, source);
    tasks.all().forEach(task -> member.add(threads.start(task)));
  }

  /** The clients of the source, which never move. */
  private void useSource() {
    for (int round = 0; !stopped; round++) {
      threads.pause(network.upTo(calm ? 1500 : 300));
      renew(RENEWED_LEASE);
      if (cluster.isActive()) {
        renew(ABANDONED_LEASE);
      }
      long before = etcd.revision;
      // While no key changes, a late entry still names the current revision.
      if (threads.nanos() >= quietUntilNanos) {
        request(round);
      }
      if (etcd.revision > before && cluster.standby() instanceof Standby.Promoted promoted) {
        log("the source has taken a write");
        assertTrue(
            promoted.promotion().getForced() || scenario == Scenario.BACKGROUND_TASK,
            "both clusters take writes");
      }
    }
  }

  private void renew(long lease) {
    long now = threads.nanos();
    etcd.leaseDeadlineNanos.computeIfPresent(
        lease, (_, deadline) -> deadline < now ? deadline : now + TTL.toNanos());
  }

  private void request(int round) {
    int choice = random.nextInt(40);
    long shortLease = 3 + random.nextInt(3);
    if (choice == 0) {
      if (etcd.alarms.isEmpty() && !cluster.progress().promoting()) {
        etcd.addUser("user-" + round);
      }
    } else if (choice < 8) {
      if (!etcd.checksPermissions()
          && cluster.progress().promoting()
          && etcd.alarms.stream().anyMatch(FenceAlarm::isFence)) {
        intruders.add("intruder-" + round);
        etcd.addUser("intruder-" + round);
      }
    } else if (choice < 20 && etcd.admitsDeletions()) {
      if (choice == 8) {
        etcd.compact(etcd.revision - random.nextInt(3));
      } else if (choice == 9) {
        etcd.revoke(shortLease);
      } else {
        String prefix = "key/" + random.nextInt(3);
        etcd.delete(kv -> kv.getKey().toStringUtf8().startsWith(prefix));
      }
    } else if (choice >= 20 && etcd.admitsPuts()) {
      long lease = choice < 25 ? shortLease : 0;
      if (lease != 0) {
        etcd.leaseDeadlineNanos.put(lease, threads.nanos() + TTL.toNanos());
      }
      etcd.put("key/" + random.nextInt(30), "v" + round, lease);
    }
  }

  /** Stands for the lessor of the promoted cluster, on which no client renews a lease. */
  private void expireCopiedLeases() {
    var unused = threads.await(() -> !cluster.isActive(), Duration.ofDays(1));
    threads.pause(TTL);
    while (true) {
      for (long id : List.of(RENEWED_LEASE, ABANDONED_LEASE)) {
        Lease lease = Objects.requireNonNull(cluster.store().leases().find(id));
        if (!expired.contains(id) && tasks.mayExpire(id, lease)) {
          log("lease " + id + " expires");
          assertTrue(
              etcd.leaseDeadlineNanos.getOrDefault(id, 0L) <= threads.nanos(),
              "one lock has two holders");
          expired.add(id);
        }
      }
      threads.pause(Duration.ofMillis(250));
    }
  }

  private void onApplied(StandbyCommand applied) {
    if (applied.hasAbortPromotion()) {
      log("applied an abort");
      quietUntilNanos = threads.nanos() + random.nextInt(2) * network.upTo(10_000).toNanos();
      intruders.clear(); // the source is the authority again, and the operator has been told
    } else if (applied.hasPromote()) {
      log("applied the promotion");
      if (applied.getPromote().getBumpTo() == 0 && scenario != Scenario.BACKGROUND_TASK) {
        assertFalse(etcd.admitsDeletions(), "both clusters take writes");
        assertEqualStores();
      }
    }
    assertFalse(
        applied.hasHalt()
            && applied.getHalt().contains("replaced")
            && scenario != Scenario.DIVERGED,
        applied::getHalt);
    assertEquals(
        Set.of(),
        Sets.intersection(intruders, Set.copyOf(cluster.store().authStore().state().userNames())));
  }

  private void assertEqualStores() {
    List<KeyValue> copied = new ArrayList<>();
    try (ReadView view = cluster.store().view()) {
      view.forEach(KeyRange.ALL, 0, true, copied::add);
      assertEquals(etcd.revision, view.revision());
    }
    assertEquals(List.copyOf(etcd.keysAt(etcd.revision).values()), copied);
    etcd.leaseDeadlineNanos
        .keySet()
        .forEach(id -> assertNotNull(cluster.store().leases().find(id), "lease " + id));
  }

  private StandbyStatus status() {
    return cluster.standby() instanceof Standby.Promoted promoted
        ? tasks.status(promoted, true)
        : tasks.status(
            (Standby.Active) cluster.standby(),
            StandbyStatus.newBuilder().setSourceRevision(1).build());
  }

  private void checkAborted() {
    assertTrue(cluster.isActive(), "an aborted promotion has completed");
    settle("the fence to be lifted", () -> etcd.alarms.stream().noneMatch(FenceAlarm::isFence));
    if (scenario != Scenario.DIVERGED) {
      settle(
          "a clean status",
          () -> status().getError().isEmpty() && cluster.hasReached(etcd.revision));
      assertEqualStores();
    }
  }

  private void checkPromoted() {
    Standby.Promoted promoted = (Standby.Promoted) cluster.standby();
    assertEquals(Optional.empty(), StandbyStartup.refusal(promoted, SimulatedSource.URLS));
    assertTrue(
        StandbyStartup.refusal(promoted, List.of("http://other-site:2379")).isPresent(),
        "a failback takes writes");
    if (!promoted.promotion().getGuarded()) {
      return; // it had halted on the corrupt value
    }
    if (scenario == Scenario.BACKGROUND_TASK) {
      disturbFence();
    }
    settle("the fence", () -> !etcd.admitsDeletions());
    boolean hasWrites = etcd.revision > promoted.promotion().getSourceRevision();
    threads.pause(Duration.ofSeconds(3));
    assertEquals(hasWrites, !status().getError().isEmpty(), () -> status().toString());

    settle("the abandoned lease to expire", () -> expired.contains(ABANDONED_LEASE));
    threads.pause(Duration.ofSeconds(3));
    log("the operator stops the source");
    stopped = true;
    network.loseSource(Duration.ofDays(1));
    settle("the last lease to expire", () -> expired.contains(RENEWED_LEASE));
  }

  @Override
  public void close() {
    threads.close();
    cluster.close();
  }
}
