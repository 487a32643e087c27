package io.tidemark.it.chaosrun;

import io.tidemark.it.client.MemberClient;
import io.tidemark.it.history.Compaction;
import io.tidemark.it.history.Operation;
import io.tidemark.it.history.Workload;
import io.tidemark.it.load.BackupClient;
import io.tidemark.it.load.BackupTry;
import io.tidemark.it.load.ChangeTry;
import io.tidemark.it.load.Compactions;
import io.tidemark.it.load.Hold;
import io.tidemark.it.load.LeaderWatch;
import io.tidemark.it.load.LeaseClients;
import io.tidemark.it.load.LeaseLife;
import io.tidemark.it.load.LockClients;
import io.tidemark.it.load.MembershipClient;
import io.tidemark.it.load.WatchClients;
import io.tidemark.it.process.Patience;
import io.tidemark.it.process.Ports;
import io.tidemark.it.rig.ProcessCluster;
import io.tidemark.it.tape.AccountKeeper;
import io.tidemark.it.tape.Tape;
import io.tidemark.it.verdict.LeaseState;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** All clients of a run, on all members. One thread starts and stops it. */
final class Load implements AutoCloseable {
  private static final Duration ONE_ANSWER = Duration.ofSeconds(2);
  private static final int KEY_CLIENTS = 12;
  private static final int KEYS = 24;
  private static final int WATCHERS = 4;
  private static final int CONTENDERS = 4;
  private static final int HOLDERS = 6;
  private static final Duration LEASES_END = Duration.ofSeconds(15);
  private static final Duration TOLD = Duration.ofSeconds(30);

  private final ProcessCluster cluster;
  private final List<AccountKeeper> accounts = new ArrayList<>();
  private final Workload keys;
  private final WatchClients watchers;
  private final LockClients contenders;
  private final LeaseClients holders;
  private final Compactions compactions;
  private final MembershipClient membership;
  private final BackupClient backups;
  private final LeaderWatch leaders;

  /** What came of it. */
  record Result(
      List<Operation> operations,
      List<Tape> tapes,
      List<Hold> holds,
      List<LeaseLife> leases,
      List<Compaction> compactions,
      List<ChangeTry> changes,
      List<BackupTry> backups,
      List<LeaderWatch.Said> leaders,
      long lastRevision) {}

  Load(ProcessCluster cluster, long seed, Duration thinkTime) {
    this.cluster = cluster;
    List<MemberClient> members = cluster.clients();
    List<MemberClient> brief = members.stream().map(client -> client.patient(ONE_ANSWER)).toList();
    for (int member = 0; member < cluster.size(); member++) {
      int number = member;
      accounts.add(AccountKeeper.start(number, () -> cluster.client(number)));
    }
    this.keys = Workload.start("c", brief, KEY_CLIENTS, KEYS, seed).think(thinkTime);
    this.watchers = new WatchClients(members, WATCHERS, KEYS, this::newest, seed);
    this.contenders = new LockClients(members, CONTENDERS, seed);
    this.holders = new LeaseClients(members, HOLDERS, seed);
    this.compactions = new Compactions(members, this::told, seed);
    URI nobody = URI.create("http://127.0.0.1:" + Ports.free());
    this.membership = new MembershipClient(members, nobody, seed);
    this.backups = new BackupClient(members, cluster.directory().resolve("backup.db"), seed);
    this.leaders = new LeaderWatch(members);
  }

  /** The newest revision that anybody has told of. */
  private long newest() {
    return accounts.stream().mapToLong(AccountKeeper::seen).max().orElse(0);
  }

  /** The newest revision that a majority has told of. */
  private long told() {
    return accounts.stream()
        .mapToLong(AccountKeeper::seen)
        .sorted()
        .skip((accounts.size() - 1) / 2)
        .findFirst()
        .orElse(0);
  }

  Workload keys() {
    return keys;
  }

  MembershipClient membership() {
    return membership;
  }

  /** Stops all clients, waits until short leases are over and all accounts are complete. */
  Result stop() {
    List<Operation> operations = keys.stop();
    // Early, so that the short leases expire while the other clients stop.
    List<LeaseLife> leases = holders.stop();
    List<Compaction> compacted = compactions.stop();
    List<ChangeTry> changes = membership.stop();
    List<BackupTry> taken = backups.stop();
    List<Tape> tapes = new ArrayList<>(watchers.stop());
    List<Hold> holds = contenders.stop();
    awaitLeasesEnd();
    long last = cluster.client(0).get("health").answer().getHeader().getRevision();
    accounts.forEach(account -> account.awaitRevision(last, TOLD));
    accounts.forEach(account -> tapes.addAll(account.stop()));
    return new Result(
        operations, tapes, holds, leases, compacted, changes, taken, leaders.stop(), last);
  }

  /** Those that don't end in time are found by their judge. */
  private void awaitLeasesEnd() {
    long deadline = System.nanoTime() + Patience.stretch(LEASES_END).toNanos();
    while (System.nanoTime() < deadline) {
      if (LeaseState.ids(cluster.client(0)).stream().noneMatch(LeaseClients::isShort)) {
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
    accounts.forEach(AccountKeeper::close);
  }
}
