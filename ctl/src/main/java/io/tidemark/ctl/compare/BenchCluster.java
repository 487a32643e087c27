package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.client.BenchAdminClient;
import io.tidemark.ctl.bench.client.BenchCredentials;
import io.tidemark.ctl.bench.client.BenchEndpoint;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.client.BenchMemberStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The members of one contender on this machine. Blocking; one thread at a time. */
final class BenchCluster implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(5);
  private static final long POLL_MILLIS = 200;
  private static final long READY_NANOS = 180_000_000_000L;

  private static final double IDLE_CORES = 0.2;
  private static final int IDLE_POLLS_MAX = 5;

  private static final BenchCredentials ROOT = new BenchCredentials(true, "root", "compare");

  private final SystemUnderTest contender;
  private final Path directory;
  private final int basePort;
  private final BenchClusterConfig shape;
  private final List<BenchEndpoint> endpoints = new ArrayList<>();
  private final List<BenchMemberProcess> members = new ArrayList<>();

  /** Processor time of members that were replaced. */
  private double goneCpuSeconds;

  /** One that isn't started. */
  BenchCluster(SystemUnderTest contender, Path directory, int basePort, BenchClusterConfig shape) {
    this.contender = contender;
    this.directory = directory;
    this.basePort = basePort;
    this.shape = shape;
    for (int i = 0; i < shape.members(); i++) {
      endpoints.add(
          new BenchEndpoint(
              HOST, basePort + i, shape.secured() ? ROOT.unsigned() : BenchCredentials.OPEN));
    }
  }

  /** Starts the members: clients on {@code basePort} and the next ones, peers ten above. */
  static BenchCluster start(
      SystemUnderTest contender, Path directory, int basePort, BenchClusterConfig shape) {
    BenchCluster cluster = new BenchCluster(contender, directory, basePort, shape);
    try {
      Files.createDirectories(directory);
      for (int i = 0; i < shape.members(); i++) {
        cluster.members.add(cluster.start(i, "new"));
      }
    } catch (IOException e) {
      cluster.close();
      throw new BenchException("preparing " + directory + ": " + e.getMessage(), e);
    } catch (BenchException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  private BenchMemberProcess start(int member, String clusterState) {
    return BenchMemberProcess.start(
        contender.name() + member,
        command(contender, directory, basePort, member, shape, clusterState),
        directory.resolve("m" + member + ".log"));
  }

  /**
   * The same flags for everybody.
   *
   * @param clusterState new, or existing for who joins
   */
  static List<String> command(
      SystemUnderTest contender,
      Path directory,
      int basePort,
      int member,
      BenchClusterConfig shape,
      String clusterState) {
    String clientUrl =
        (shape.secured() ? "https://" : "http://") + HOST + ":" + (basePort + member);
    List<String> founders = new ArrayList<>();
    for (int i = 0; i < shape.members(); i++) {
      founders.add("m" + i + "=" + url(basePort + 10 + i));
    }
    List<String> command = new ArrayList<>();
    command.add(contender.program());
    command.addAll(List.of("--name", "m" + member));
    command.addAll(List.of("--data-dir", directory.resolve("m" + member).toString()));
    command.addAll(List.of("--listen-client-urls", clientUrl));
    command.addAll(List.of("--advertise-client-urls", clientUrl));
    if (shape.secured()) {
      command.add("--auto-tls");
    }
    command.addAll(List.of("--listen-peer-urls", url(basePort + 10 + member)));
    command.addAll(List.of("--initial-advertise-peer-urls", url(basePort + 10 + member)));
    command.addAll(List.of("--initial-cluster", String.join(",", founders)));
    command.addAll(List.of("--initial-cluster-state", clusterState));
    command.addAll(List.of("--initial-cluster-token", "compare-" + basePort));
    command.addAll(shape.flags());
    return command;
  }

  private static String url(int port) {
    return "http://" + HOST + ":" + port;
  }

  SystemUnderTest contender() {
    return contender;
  }

  List<BenchEndpoint> endpoints() {
    return List.copyOf(endpoints);
  }

  /** Makes root, with a password, and asks everybody to sign in from now on. */
  void demandPasswords() {
    ROOT.demand(endpoints.get(0));
    endpoints.replaceAll(each -> each.by(ROOT));
  }

  /** Waits until all members agree on a leader and answer linearizable reads. */
  void awaitReady() throws InterruptedException {
    long deadline = System.nanoTime() + READY_NANOS;
    while (true) {
      try {
        leader();
        for (BenchEndpoint endpoint : endpoints) {
          BenchAdminClient.read(endpoint, PROBE_DEADLINE);
        }
        return;
      } catch (BenchException e) {
        if (System.nanoTime() > deadline) {
          throw e;
        }
        for (BenchMemberProcess member : members) {
          member.requireAlive(POLL_MILLIS / members.size());
        }
      }
    }
  }

  /** The number of the member that all members call leader. Failure: they don't agree. */
  int leader() {
    int leader = -1;
    long leaderId = 0;
    for (int i = 0; i < endpoints.size(); i++) {
      BenchMemberStatus view = BenchMemberStatus.of(endpoints.get(i), PROBE_DEADLINE);
      if (view.leaderId() == 0 || (leaderId != 0 && leaderId != view.leaderId())) {
        throw new BenchException(contender.name() + ": no leader that all members agree on");
      }
      leaderId = view.leaderId();
      if (view.isLeader()) {
        leader = i;
      }
    }
    if (leader < 0) {
      throw new BenchException(contender.name() + ": the leader is not one of the members");
    }
    return leader;
  }

  /**
   * Waits, for a second at most, until the members are nearly idle, so that the background work of
   * one cluster is not charged to the next run of the other.
   */
  void awaitIdle() throws InterruptedException {
    for (int i = 0; i < IDLE_POLLS_MAX; i++) {
      double before = usage().cpuSeconds();
      members.get(0).requireAlive(POLL_MILLIS);
      if (usage().cpuSeconds() - before < IDLE_CORES * POLL_MILLIS / 1000) {
        return;
      }
    }
  }

  /** All members together. */
  ProcessUsage usage() {
    return members.stream()
        .map(BenchMemberProcess::usage)
        .reduce(new ProcessUsage(goneCpuSeconds, 0), ProcessUsage::plus);
  }

  /** Kills one member, as a crash would. */
  void kill(int member) {
    members.get(member).kill();
  }

  /** Starts a member that was killed, on the data it has. */
  void restart(int member) {
    members.set(member, members.get(member).again());
  }

  /** Gives up the history and waits until the leader has deleted it. */
  void compact() {
    BenchAdminClient.compact(endpoints.get(leader()));
  }

  /** Has the next member lead, and waits until all agree on it. */
  void moveLeader() throws InterruptedException {
    int leader = leader();
    BenchAdminClient.moveLeader(endpoints.get(leader), id(after(leader)));
    awaitReady();
  }

  /** Replaces a follower by a new member without data and waits until that has caught up. */
  void replaceFollower() throws InterruptedException {
    int leader = leader();
    int gone = after(leader);
    goneCpuSeconds += members.get(gone).usage().cpuSeconds(); // it ends once it is removed
    BenchAdminClient.removeMember(endpoints.get(leader), id(gone));
    members.get(gone).close();
    deleteAll(directory.resolve("m" + gone));
    BenchAdminClient.addMember(endpoints.get(leader), url(basePort + 10 + gone));
    members.set(gone, start(gone, "existing"));
    awaitReady();
  }

  private int after(int member) {
    return (member + 1) % members.size();
  }

  private long id(int member) {
    return BenchMemberStatus.of(endpoints.get(member), PROBE_DEADLINE).memberId();
  }

  /** Deletes a directory with everything in it. */
  static void deleteAll(Path directory) {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    } catch (IOException e) {
      throw new BenchException("deleting " + directory + ": " + e.getMessage(), e);
    }
  }

  /** At once and without asking; for the shutdown hook. */
  void kill() {
    members.forEach(BenchMemberProcess::kill);
  }

  @Override
  public void close() {
    members.forEach(BenchMemberProcess::terminate);
    members.forEach(BenchMemberProcess::close);
  }
}
