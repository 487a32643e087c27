package io.tidemark.it.chaosrun;

import io.tidemark.it.checker.MemberLeaseState;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.history.CompactionRecord;
import io.tidemark.it.history.KvOperation;
import io.tidemark.it.history.KvWorkload;
import io.tidemark.it.load.BackupRecord;
import io.tidemark.it.load.BackupWorkload;
import io.tidemark.it.load.CompactionWorkload;
import io.tidemark.it.load.LeaderPoller;
import io.tidemark.it.load.LeaseLifetimeRecord;
import io.tidemark.it.load.LeaseWorkload;
import io.tidemark.it.load.LockHoldRecord;
import io.tidemark.it.load.LockWorkload;
import io.tidemark.it.load.MemberChangeRecord;
import io.tidemark.it.load.MembershipWorkload;
import io.tidemark.it.load.WatchWorkload;
import io.tidemark.it.process.PortAllocator;
import io.tidemark.it.process.TimeoutScale;
import io.tidemark.it.recording.EventLogRecorder;
import io.tidemark.it.recording.WatchRecording;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** All clients of a run, on all members. One thread starts and stops it. */
final class ChaosWorkload implements AutoCloseable {
  private static final Duration ONE_ANSWER = Duration.ofSeconds(2);
  private static final int KEY_CLIENTS = 12;
  private static final int KEYS = 24;
  private static final int WATCHERS = 4;
  private static final int CONTENDERS = 4;
  private static final int HOLDERS = 6;
  private static final Duration LEASES_END = Duration.ofSeconds(15);
  private static final Duration TOLD = Duration.ofSeconds(30);

  private final ProcessCluster cluster;
  private final List<EventLogRecorder> accounts = new ArrayList<>();
  private final KvWorkload keys;
  private final WatchWorkload watchers;
  private final LockWorkload contenders;
  private final LeaseWorkload holders;
  private final CompactionWorkload compactions;
  private final MembershipWorkload membership;
  private final BackupWorkload backups;
  private final LeaderPoller leaders;

  /** What came of it. */
  record Result(
      List<KvOperation> operations,
      List<WatchRecording> tapes,
      List<LockHoldRecord> holds,
      List<LeaseLifetimeRecord> leases,
      List<CompactionRecord> compactions,
      List<MemberChangeRecord> changes,
      List<BackupRecord> backups,
      List<LeaderPoller.Sample> leaders,
      long lastRevision) {}

  ChaosWorkload(ProcessCluster cluster, long seed, Duration thinkTime) {
    this.cluster = cluster;
    List<MemberClient> members = cluster.clients();
    List<MemberClient> brief = members.stream().map(client -> client.patient(ONE_ANSWER)).toList();
    for (int member = 0; member < cluster.size(); member++) {
      int number = member;
      accounts.add(EventLogRecorder.start(number, () -> cluster.client(number)));
    }
    this.keys = KvWorkload.start("c", brief, KEY_CLIENTS, KEYS, seed).think(thinkTime);
    this.watchers = new WatchWorkload(members, WATCHERS, KEYS, this::newest, seed);
    this.contenders = new LockWorkload(members, CONTENDERS, seed);
    this.holders = new LeaseWorkload(members, HOLDERS, seed);
    this.compactions = new CompactionWorkload(members, this::told, seed);
    URI nobody = URI.create("http://127.0.0.1:" + PortAllocator.free());
    this.membership = new MembershipWorkload(members, nobody, seed);
    this.backups = new BackupWorkload(members, cluster.directory().resolve("backup.db"), seed);
    this.leaders = new LeaderPoller(members);
  }

  /** The newest revision that anybody has told of. */
  private long newest() {
    return accounts.stream().mapToLong(EventLogRecorder::seen).max().orElse(0);
  }

  /** The newest revision that a majority has told of. */
  private long told() {
    return accounts.stream()
        .mapToLong(EventLogRecorder::seen)
        .sorted()
        .skip((accounts.size() - 1) / 2)
        .findFirst()
        .orElse(0);
  }

  KvWorkload keys() {
    return keys;
  }

  MembershipWorkload membership() {
    return membership;
  }

  /** Stops all clients, waits until short leases are over and all accounts are complete. */
  Result stop() {
    List<KvOperation> operations = keys.stop();
    // Early, so that the short leases expire while the other clients stop.
    List<LeaseLifetimeRecord> leases = holders.stop();
    List<CompactionRecord> compacted = compactions.stop();
    List<MemberChangeRecord> changes = membership.stop();
    List<BackupRecord> taken = backups.stop();
    List<WatchRecording> tapes = new ArrayList<>(watchers.stop());
    List<LockHoldRecord> holds = contenders.stop();
    awaitLeasesEnd();
    long last = cluster.client(0).get("health").answer().getHeader().getRevision();
    accounts.forEach(account -> account.awaitRevision(last, TOLD));
    accounts.forEach(account -> tapes.addAll(account.stop()));
    return new Result(
        operations, tapes, holds, leases, compacted, changes, taken, leaders.stop(), last);
  }

  /** Those that don't end in time are found by their judge. */
  private void awaitLeasesEnd() {
    long deadline = System.nanoTime() + TimeoutScale.stretch(LEASES_END).toNanos();
    while (System.nanoTime() < deadline) {
      if (MemberLeaseState.ids(cluster.client(0)).stream().noneMatch(LeaseWorkload::isShort)) {
        return;
      }
      LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
    }
  }

  @Override
  public void close() {
    keys.close();
    watchers.close();
    contenders.close();
    holders.close();
    compactions.close();
    membership.close();
    backups.close();
    leaders.close();
    accounts.forEach(EventLogRecorder::close);
  }
}
