package io.tidemark.tools.chaos;

import io.tidemark.tools.chaos.checker.MemberLeaseState;
import io.tidemark.tools.chaos.checker.MemberState;
import io.tidemark.tools.chaos.checker.RunRecording;
import io.tidemark.tools.chaos.history.CompactionRecord;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.chaos.load.BackupRecord;
import io.tidemark.tools.chaos.load.BackupWorkload;
import io.tidemark.tools.chaos.load.CompactionWorkload;
import io.tidemark.tools.chaos.load.EventLogRecorder;
import io.tidemark.tools.chaos.load.LeaseLifetimeRecord;
import io.tidemark.tools.chaos.load.LeaseWorkload;
import io.tidemark.tools.chaos.load.LockHoldRecord;
import io.tidemark.tools.chaos.load.LockWorkload;
import io.tidemark.tools.chaos.load.MemberChangeRecord;
import io.tidemark.tools.chaos.load.MembershipWorkload;
import io.tidemark.tools.chaos.load.MetricsPoller;
import io.tidemark.tools.chaos.load.WatchRecording;
import io.tidemark.tools.chaos.load.WatchWorkload;
import io.tidemark.tools.chaos.nemesis.FaultKind;
import io.tidemark.tools.chaos.nemesis.FaultRecord;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.TimeoutScale;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * The combined workloads of a chaos run, with clients on all members. Must be started and stopped
 * by a single thread.
 */
final class ChaosWorkload implements AutoCloseable {
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final int KEY_CLIENTS = 12;

  /** Keeps a quarter of the clients waiting for a response, however fast the machine is. */
  private static final int THINK_TIME_PER_LATENCY = 3;

  private static final int KEYS = 24;
  private static final int WATCHERS = 4;
  private static final int LOCK_CLIENTS = 4;
  private static final int LEASE_CLIENTS = 6;
  private static final Duration LEASE_EXPIRY_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration EVENT_DELIVERY_TIMEOUT = Duration.ofSeconds(30);

  private final ProcessCluster cluster;
  private final long seed;
  private final List<EventLogRecorder> eventRecorders = new ArrayList<>();
  private final KvWorkload kvWorkload;
  private final WatchWorkload watchWorkload;
  private final LockWorkload lockWorkload;
  private final LeaseWorkload leaseWorkload;
  private final CompactionWorkload compactionWorkload;
  private final MembershipWorkload membership;
  private final BackupWorkload backups;
  private final MetricsPoller metrics;
  private volatile boolean retainHistory;

  ChaosWorkload(ProcessCluster cluster, ChaosConfig config) {
    this.cluster = cluster;
    this.seed = config.seed();
    List<MemberClient> members = cluster.clients();
    List<MemberClient> shortTimeoutClients =
        members.stream().map(client -> client.withTimeout(REQUEST_TIMEOUT)).toList();
    for (int member = 0; member < cluster.size(); member++) {
      int number = member;
      eventRecorders.add(EventLogRecorder.start(number, () -> cluster.client(number)));
    }
    this.kvWorkload =
        KvWorkload.start("c", shortTimeoutClients, KEY_CLIENTS, KEYS, seed)
            .withThinkTime(config.thinkTime(), config.demonstration() ? THINK_TIME_PER_LATENCY : 0);
    this.watchWorkload =
        new WatchWorkload(members, WATCHERS, KEYS, this::maxObservedRevision, seed);
    if (config.kinds().contains(FaultKind.ISOLATE_INSTALL)) {
      watchWorkload.watchEveryKey(members, KEYS);
    }
    this.lockWorkload = new LockWorkload(members, LOCK_CLIENTS, seed);
    this.leaseWorkload = new LeaseWorkload(members, LEASE_CLIENTS, seed);
    this.compactionWorkload = new CompactionWorkload(members, this::compactableRevision, seed);
    URI unusedPeerUrl = URI.create("http://127.0.0.1:" + PortAllocator.allocate());
    this.membership = new MembershipWorkload(members, unusedPeerUrl, seed);
    this.backups = new BackupWorkload(members, cluster.directory().resolve("backup.db"), seed);
    this.metrics =
        new MetricsPoller(
            cluster.all().stream().map(i -> cluster.member(i).spec().clientUrl()).toList(),
            Duration.ofMillis(config.demonstration() ? 400 : 2_000));
  }

  /**
   * Returns the highest revision that any member has delivered to the watch that records its
   * events.
   */
  private long maxObservedRevision() {
    return eventRecorders.stream().mapToLong(EventLogRecorder::lastRevision).max().orElse(0);
  }

  /**
   * Returns the highest revision that a majority of members, or all of them while the history is
   * retained, have delivered to the watches that record their events.
   */
  private long compactableRevision() {
    return eventRecorders.stream()
        .mapToLong(EventLogRecorder::lastRevision)
        .sorted()
        .skip(retainHistory ? 0 : (eventRecorders.size() - 1) / 2)
        .findFirst()
        .orElse(0);
  }

  /** Sets whether compactions keep the revisions that any member has yet to deliver. */
  void retainHistory(boolean retain) {
    retainHistory = retain;
  }

  KvWorkload kvWorkload() {
    return kvWorkload;
  }

  MembershipWorkload membership() {
    return membership;
  }

  /**
   * Stops all clients, then waits until the short-lived leases have expired and every member's
   * watch events are recorded up to the final revision. Returns the recording of the whole run.
   */
  RunRecording stop(long startNanos, List<FaultRecord> faults) {
    List<KvOperation> operations = kvWorkload.stop();
    // Stop this workload early, so that its short-lived leases expire while the other clients stop.
    List<LeaseLifetimeRecord> leases = leaseWorkload.stop();
    List<CompactionRecord> compacted = compactionWorkload.stop();
    List<MemberChangeRecord> changes = membership.stop();
    List<BackupRecord> backupRecords = backups.stop();
    List<WatchRecording> watchRecordings = new ArrayList<>(watchWorkload.stop());
    List<LockHoldRecord> lockHolds = lockWorkload.stop();
    awaitShortLeasesExpired();
    long last = cluster.client(0).get("health").orThrow().getHeader().getRevision();
    eventRecorders.forEach(recorder -> recorder.awaitRevision(last, EVENT_DELIVERY_TIMEOUT));
    eventRecorders.forEach(recorder -> watchRecordings.addAll(recorder.stop()));
    List<MetricsPoller.Sample> samples = metrics.stop();
    List<MemberState> states = new ArrayList<>();
    List<MemberLeaseState> leaseStates = new ArrayList<>();
    for (int member = 0; member < cluster.size(); member++) {
      states.add(MemberState.of(member, cluster.client(member), last));
      leaseStates.addAll(MemberLeaseState.of(member, cluster.client(member)));
    }
    return new RunRecording(
        seed,
        cluster.size(),
        startNanos,
        System.nanoTime(),
        operations,
        watchRecordings,
        lockHolds,
        leases,
        compacted,
        changes,
        backupRecords,
        samples,
        faults,
        states,
        leaseStates);
  }

  /**
   * Waits for the short-lived leases to expire. Does not fail on timeout, because {@code
   * LeaseChecker} reports leases that expire late.
   */
  private void awaitShortLeasesExpired() {
    long deadline = System.nanoTime() + TimeoutScale.scale(LEASE_EXPIRY_TIMEOUT).toNanos();
    while (System.nanoTime() < deadline) {
      if (MemberLeaseState.ids(cluster.client(0)).stream().noneMatch(LeaseWorkload::isShort)) {
        return;
      }
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
  }

  @Override
  public void close() {
    kvWorkload.close();
    watchWorkload.close();
    lockWorkload.close();
    leaseWorkload.close();
    compactionWorkload.close();
    membership.close();
    backups.close();
    metrics.close();
    eventRecorders.forEach(EventLogRecorder::close);
  }
}
