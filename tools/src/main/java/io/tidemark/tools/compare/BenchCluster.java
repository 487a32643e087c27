package io.tidemark.tools.compare;

import io.tidemark.tools.bench.client.BenchAdminClient;
import io.tidemark.tools.bench.client.BenchCredentials;
import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.client.BenchMemberStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A local cluster of one system under test, with one process per member. Methods block. Not
 * thread-safe.
 */
final class BenchCluster implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
  private static final long POLL_MILLIS = 200;
  private static final long READY_TIMEOUT_NANOS = 180_000_000_000L;

  private static final double IDLE_CORES = 0.2;
  private static final int MAX_IDLE_POLLS = 5;

  private static final BenchCredentials ROOT = new BenchCredentials(true, "root", "compare");

  private final SystemUnderTest system;
  private final Path directory;
  private final int basePort;
  private final BenchClusterConfig config;
  private final List<BenchEndpoint> endpoints = new ArrayList<>();
  private final List<BenchMemberProcess> members = new ArrayList<>();

  /** The CPU time used by members that have been replaced. */
  private double removedMembersCpuSeconds;

  /** Creates the cluster without starting its members. */
  BenchCluster(SystemUnderTest system, Path directory, int basePort, BenchClusterConfig config) {
    this.system = system;
    this.directory = directory;
    this.basePort = basePort;
    this.config = config;
    for (int i = 0; i < config.members(); i++) {
      endpoints.add(
          new BenchEndpoint(
              HOST,
              basePort + i,
              config.secured() ? ROOT.withoutUser() : BenchCredentials.PLAINTEXT));
    }
  }

  /**
   * Starts the members. Client ports are consecutive from {@code basePort}; each peer port is the
   * client port plus 10.
   */
  static BenchCluster start(
      SystemUnderTest system, Path directory, int basePort, BenchClusterConfig config) {
    BenchCluster cluster = new BenchCluster(system, directory, basePort, config);
    try {
      Files.createDirectories(directory);
      for (int i = 0; i < config.members(); i++) {
        cluster.members.add(cluster.start(i, "new"));
      }
    } catch (IOException e) {
      cluster.close();
      throw new BenchException("failed to create " + directory + ": " + e.getMessage(), e);
    } catch (BenchException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  private BenchMemberProcess start(int member, String clusterState) {
    return BenchMemberProcess.start(
        system.name() + member,
        command(system, directory, basePort, member, config, clusterState),
        directory.resolve("m" + member + ".log"));
  }

  /**
   * Returns the command line of a member. Both systems get the same flags.
   *
   * @param clusterState {@code new}, or {@code existing} for a member that joins
   */
  static List<String> command(
      SystemUnderTest system,
      Path directory,
      int basePort,
      int member,
      BenchClusterConfig config,
      String clusterState) {
    String clientUrl =
        (config.secured() ? "https://" : "http://") + HOST + ":" + (basePort + member);
    List<String> initialCluster = new ArrayList<>();
    for (int i = 0; i < config.members(); i++) {
      initialCluster.add("m" + i + "=" + url(basePort + 10 + i));
    }
    List<String> command = new ArrayList<>();
    command.add(system.program());
    command.addAll(List.of("--name", "m" + member));
    command.addAll(List.of("--data-dir", directory.resolve("m" + member).toString()));
    command.addAll(List.of("--listen-client-urls", clientUrl));
    command.addAll(List.of("--advertise-client-urls", clientUrl));
    if (config.secured()) {
      command.add("--auto-tls");
    }
    command.addAll(List.of("--listen-peer-urls", url(basePort + 10 + member)));
    command.addAll(List.of("--initial-advertise-peer-urls", url(basePort + 10 + member)));
    command.addAll(List.of("--initial-cluster", String.join(",", initialCluster)));
    command.addAll(List.of("--initial-cluster-state", clusterState));
    command.addAll(List.of("--initial-cluster-token", "compare-" + basePort));
    command.addAll(config.flags());
    return command;
  }

  private static String url(int port) {
    return "http://" + HOST + ":" + port;
  }

  SystemUnderTest system() {
    return system;
  }

  List<BenchEndpoint> endpoints() {
    return List.copyOf(endpoints);
  }

  /** Creates the root user, enables authentication and adds the credentials to the endpoints. */
  void enableAuth() {
    ROOT.enableAuth(endpoints.get(0));
    endpoints.replaceAll(each -> each.withCredentials(ROOT));
  }

  /** Waits until all members agree on a leader and serve linearizable reads. */
  void awaitReady() throws InterruptedException {
    long deadline = System.nanoTime() + READY_TIMEOUT_NANOS;
    while (true) {
      try {
        leaderIndex();
        for (BenchEndpoint benchEndpoint : endpoints) {
          BenchAdminClient.read(benchEndpoint, PROBE_TIMEOUT);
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

  /**
   * Returns the index of the leader.
   *
   * @throws BenchException if the members do not agree on a leader
   */
  int leaderIndex() {
    int leader = -1;
    long leaderId = 0;
    for (int i = 0; i < endpoints.size(); i++) {
      BenchMemberStatus status = BenchMemberStatus.fetch(endpoints.get(i), PROBE_TIMEOUT);
      if (status.leaderId() == 0 || (leaderId != 0 && leaderId != status.leaderId())) {
        throw new BenchException(system.name() + ": the members do not agree on a leader");
      }
      leaderId = status.leaderId();
      if (status.isLeader()) {
        leader = i;
      }
    }
    if (leader < 0) {
      throw new BenchException(system.name() + ": the leader is not one of the members");
    }
    return leader;
  }

  /**
   * Waits, for a second at most, until the members are nearly idle, so that the background work of
   * one cluster is not charged to the next run of the other.
   */
  void awaitIdle() throws InterruptedException {
    for (int i = 0; i < MAX_IDLE_POLLS; i++) {
      double before = usage().cpuSeconds();
      members.get(0).requireAlive(POLL_MILLIS);
      if (usage().cpuSeconds() - before < IDLE_CORES * POLL_MILLIS / 1000) {
        return;
      }
    }
  }

  /** Returns the total resource usage of all members. */
  ProcessUsage usage() {
    return members.stream()
        .map(BenchMemberProcess::usage)
        .reduce(new ProcessUsage(removedMembersCpuSeconds, 0), ProcessUsage::plus);
  }

  /** Kills one member with SIGKILL to simulate a crash. */
  void kill(int member) {
    members.get(member).kill();
  }

  /** Restarts a killed member with its existing data directory. */
  void restart(int member) {
    members.set(member, members.get(member).restart());
  }

  /** Compacts to the current revision and waits for the physical compaction on the leader. */
  void compact() {
    BenchAdminClient.compact(endpoints.get(leaderIndex()));
  }

  /** Transfers leadership to the next member and waits until all members agree on the leader. */
  void moveLeader() throws InterruptedException {
    int leader = leaderIndex();
    BenchAdminClient.moveLeader(endpoints.get(leader), memberId(nextMember(leader)));
    awaitReady();
  }

  /** Replaces a follower with a new, empty member and waits until the new member has caught up. */
  void replaceFollower() throws InterruptedException {
    int leader = leaderIndex();
    int replaced = nextMember(leader);
    removedMembersCpuSeconds +=
        // Read before the removal, because a removed member exits.
        members.get(replaced).usage().cpuSeconds();
    BenchAdminClient.removeMember(endpoints.get(leader), memberId(replaced));
    members.get(replaced).close();
    deleteRecursively(directory.resolve("m" + replaced));
    BenchAdminClient.addMember(endpoints.get(leader), url(basePort + 10 + replaced));
    members.set(replaced, start(replaced, "existing"));
    awaitReady();
  }

  private int nextMember(int member) {
    return (member + 1) % members.size();
  }

  private long memberId(int member) {
    return BenchMemberStatus.fetch(endpoints.get(member), PROBE_TIMEOUT).memberId();
  }

  /** Deletes a directory recursively. */
  static void deleteRecursively(Path directory) {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    } catch (IOException e) {
      throw new BenchException("failed to delete " + directory + ": " + e.getMessage(), e);
    }
  }

  /** Kills all members with SIGKILL. Called by the shutdown hook. */
  void kill() {
    members.forEach(BenchMemberProcess::kill);
  }

  @Override
  public void close() {
    members.forEach(BenchMemberProcess::terminate);
    members.forEach(BenchMemberProcess::close);
  }
}
