package io.tidemark.tools.compare;

import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.tools.bench.client.BenchAdminClient;
import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.process.Cgroup;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;

/**
 * A local cluster of one system under test, with one process per member. Methods block. Not
 * thread-safe.
 */
final class BenchCluster implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
  private static final long POLL_MILLIS = 200;
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);

  /** The time limit for a new member to receive a large store. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(20);

  private static final double IDLE_CORES = 0.2;
  private static final int MAX_IDLE_POLLS = 5;

  private final SystemUnderTest system;
  private final List<BenchEndpoint> endpoints = new ArrayList<>();
  private final List<MemberProcess> members = new ArrayList<>();

  /** The CPU time used by members that have been replaced. */
  private double removedMembersCpuSeconds;

  private double readyCpuSeconds;

  /** Creates the cluster without starting its members. */
  BenchCluster(SystemUnderTest system, List<MemberSpec> specs) {
    this.system = system;
    for (MemberSpec spec : specs) {
      members.add(MemberProcess.forBenchmark(system.program(), spec));
      endpoints.add(new BenchEndpoint(HOST, spec.clientPort()));
    }
  }

  /**
   * Starts the members on free ports, in a new subdirectory of {@code parent}, and waits until they
   * are ready.
   */
  static BenchCluster start(SystemUnderTest system, Path parent, BenchClusterConfig config)
      throws IOException, InterruptedException {
    return start(system, parent, config, List.of());
  }

  /** Starts a cluster whose i-th member runs in the i-th of {@code cgroups}, if there is one. */
  static BenchCluster start(
      SystemUnderTest system, Path parent, BenchClusterConfig config, List<Cgroup> cgroups)
      throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory(parent.toAbsolutePath(), system.name() + "-");
    int firstPort = PortAllocator.allocateBlock(2 * config.members());
    return start(
        system,
        config.memberSpecs(directory, firstPort),
        member -> member < cgroups.size() ? cgroups.get(member).commandPrefix() : List.of());
  }

  /** Starts the given members, each with its {@linkplain MemberProcess#setCommandPrefix prefix}. */
  static BenchCluster start(
      SystemUnderTest system, List<MemberSpec> specs, IntFunction<List<String>> commandPrefix)
      throws IOException, InterruptedException {
    BenchCluster cluster = new BenchCluster(system, specs);
    for (int i = 0; i < specs.size(); i++) {
      cluster.members.get(i).setCommandPrefix(commandPrefix.apply(i));
    }
    try {
      cluster.members.forEach(MemberProcess::start);
      cluster.awaitReady();
      cluster.readyCpuSeconds = cluster.usage().cpuSeconds() / specs.size();
    } catch (UncheckedIOException e) {
      cluster.close();
      throw e.getCause();
    } catch (BenchException | InterruptedException e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  SystemUnderTest system() {
    return system;
  }

  List<BenchEndpoint> endpoints() {
    return List.copyOf(endpoints);
  }

  /** Returns the client address of a member as {@code host:port}. */
  String address(int member) {
    return HOST + ":" + endpoints.get(member).port();
  }

  long pid(int member) {
    return members.get(member).pid();
  }

  /** Returns the mean CPU time that a member used until all had served a linearizable read. */
  double readyCpuSeconds() {
    return readyCpuSeconds;
  }

  long revision() {
    return BenchAdminClient.read(endpoints.get(0), READY_TIMEOUT).getHeader().getRevision();
  }

  /** Waits until all members agree on a leader and serve linearizable reads. */
  void awaitReady() throws InterruptedException {
    awaitReady(READY_TIMEOUT);
  }

  private void awaitReady(Duration timeout) throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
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
        awaitNextPoll();
      }
    }
  }

  /** Waits for one polling interval, and fails if a member has exited. */
  private void awaitNextPoll() throws InterruptedException {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    for (MemberProcess member : members) {
      if (!member.isAlive()) {
        throw new BenchException(
            "%s member %s exited with status %d; see its log in %s"
                .formatted(
                    system.name(),
                    member.spec().name(),
                    member.awaitExit(Duration.ZERO),
                    member.spec().home()));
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
      StatusResponse status = BenchAdminClient.status(endpoints.get(i), PROBE_TIMEOUT);
      if (status.getLeader() == 0 || (leaderId != 0 && leaderId != status.getLeader())) {
        throw new BenchException(system.name() + ": the members do not agree on a leader");
      }
      leaderId = status.getLeader();
      if (status.getHeader().getMemberId() == leaderId) {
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
      awaitNextPoll();
      if (usage().cpuSeconds() - before < IDLE_CORES * POLL_MILLIS / 1000) {
        return;
      }
    }
  }

  /** Returns the total resource usage of all members. */
  ProcessUsage usage() {
    return members.stream()
        .map(member -> ProcessUsage.of(member.pid()))
        .reduce(new ProcessUsage(removedMembersCpuSeconds, 0), ProcessUsage::plus);
  }

  /** Returns the mean resident memory of a member, in bytes. */
  long memberRssBytes() {
    return usage().rssBytes() / members.size();
  }

  /** Returns the mean number of bytes that a member has written to disk since its start. */
  long memberDiskWriteBytes() {
    return members.stream().mapToLong(member -> ProcessUsage.diskWriteBytes(member.pid())).sum()
        / members.size();
  }

  /** Returns the highest peak resident memory among the running members, in bytes. */
  long peakRssBytes() {
    return members.stream()
        .mapToLong(member -> ProcessUsage.peakRssBytes(member.pid()))
        .max()
        .orElse(0);
  }

  /** Returns the size of the first member's data directory in bytes, counting hard links once. */
  long dataDirBytes() {
    // The exit status is ignored, because du reports the files that the member deletes meanwhile.
    String output =
        ExternalCommand.of("du", "-sk", members.get(0).spec().dataDir().toString())
            .run(READY_TIMEOUT)
            .out();
    return Long.parseLong(output.substring(0, output.indexOf('\t'))) * 1024;
  }

  void kill(int member) {
    members.get(member).kill();
  }

  /** Stops a member gracefully, starts it again, and waits until all members serve. */
  void restart(int member) throws InterruptedException {
    members.get(member).terminate();
    var unused = members.get(member).awaitExit(READY_TIMEOUT);
    startMember(member);
  }

  /** Starts a stopped member, and waits until all members serve. */
  void startMember(int member) throws InterruptedException {
    members.get(member).start();
    awaitReady();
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
    MemberProcess member = members.get(replaced);
    // Read the member's CPU time before removing it, because a removed member exits.
    removedMembersCpuSeconds += ProcessUsage.of(member.pid()).cpuSeconds();
    BenchAdminClient.removeMember(endpoints.get(leader), memberId(replaced));
    member.kill();
    Directories.deleteRecursively(member.spec().dataDir());
    BenchAdminClient.addMember(
        endpoints.get(leader), member.spec().peerUrl().toString(), /* learner= */ false);
    member.setSpec(member.spec().withFlags("--initial-cluster-state=existing"));
    member.start();
    awaitReady(CATCH_UP_TIMEOUT);
  }

  /** Returns the time from the start of a new learner until it has caught up, and removes it. */
  Duration timeJoin(MemberSpec spec, String peerUrl, List<String> commandPrefix)
      throws InterruptedException {
    BenchEndpoint leader = endpoints.get(leaderIndex());
    long id = BenchAdminClient.addMember(leader, peerUrl, /* learner= */ true);
    awaitReady(); // etcd exits if it asks a member that has not applied the change
    long revision = revision();
    try (MemberProcess learner = MemberProcess.forBenchmark(system.program(), spec)) {
      learner.setCommandPrefix(commandPrefix);
      long start = System.nanoTime();
      learner.start();
      BenchEndpoint endpoint = new BenchEndpoint(HOST, spec.clientPort());
      while (!hasRevision(endpoint, revision)) {
        if (!learner.isAlive() || System.nanoTime() - start > READY_TIMEOUT.toNanos()) {
          throw new BenchException("the learner did not catch up; see its log in " + spec.home());
        }
        awaitNextPoll();
      }
      return Duration.ofNanos(System.nanoTime() - start);
    } finally {
      BenchAdminClient.removeMember(leader, id);
      Directories.deleteRecursively(spec.dataDir());
    }
  }

  private static boolean hasRevision(BenchEndpoint endpoint, long revision) {
    try {
      return BenchAdminClient.status(endpoint, PROBE_TIMEOUT).getHeader().getRevision() >= revision;
    } catch (BenchException notServing) {
      return false;
    }
  }

  int nextMember(int member) {
    return (member + 1) % members.size();
  }

  private long memberId(int member) {
    return BenchAdminClient.status(endpoints.get(member), PROBE_TIMEOUT).getHeader().getMemberId();
  }

  /** Stops the members and deletes their data directories. Their logs remain. */
  void deleteData() {
    close();
    members.stream()
        .map(member -> member.spec().dataDir())
        .filter(Files::exists)
        .forEach(Directories::deleteRecursively);
  }

  @Override
  public void close() {
    members.forEach(MemberProcess::close);
  }
}
