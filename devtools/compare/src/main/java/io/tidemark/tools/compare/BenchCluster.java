package io.tidemark.tools.compare;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Cgroup;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A local cluster of one system under test, with one process per member. Methods block, and throw
 * {@link BenchException} if a request fails. Not thread-safe.
 */
final class BenchCluster implements Closeable {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private static final double IDLE_CORES = 0.2;
  private static final Duration IDLE_WINDOW = Duration.ofMillis(200);
  private static final int MAX_IDLE_WINDOWS = 5;

  private final SystemUnderTest system;
  private final List<MemberProcess> members;

  private BenchCluster(SystemUnderTest system, List<MemberSpec> specs) {
    this.system = system;
    this.members =
        specs.stream().map(spec -> MemberProcess.forBenchmark(system.program(), spec)).toList();
  }

  /**
   * Starts the members on free ports, in a new subdirectory of {@code parent}, and waits until they
   * are ready. The i-th member runs in the i-th of {@code cgroups}, if there is one.
   */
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

  int size() {
    return members.size();
  }

  int nextMember(int member) {
    return (member + 1) % size();
  }

  /** Returns the client address of a member as {@code host:port}. */
  String address(int member) {
    return "127.0.0.1:" + members.get(member).spec().clientPort();
  }

  List<String> addresses() {
    return IntStream.range(0, size()).mapToObj(this::address).toList();
  }

  /** Opens a connection to a member, which the caller closes. */
  MemberClient connect(int member) {
    return MemberClient.connect(members.get(member).spec().clientPort());
  }

  long pid(int member) {
    return members.get(member).pid();
  }

  /** Returns the index of the leader, on which the members must agree. */
  int leaderIndex() {
    List<StatusResponse> all = members.stream().map(m -> call(m, MemberClient::status)).toList();
    for (int i = 0; i < all.size(); i++) {
      long id = all.get(i).getHeader().getMemberId();
      if (all.stream().allMatch(status -> status.getLeader() == id)) {
        return i;
      }
    }
    throw new BenchException(system.name() + ": the members do not agree on a leader");
  }

  void put(String key, String value) {
    call(members.get(0), client -> client.put(key, value));
  }

  /** Compacts to the current revision, and waits for the physical compaction on the leader. */
  void compact() {
    MemberProcess leader = members.get(leaderIndex());
    put("compacted", ""); // A revision can be compacted only once.
    try (MemberClient client = MemberClient.connect(leader.spec().clientPort())) {
      var unused =
          KVGrpc.newBlockingStub(client.channel())
              .withDeadlineAfter(TIMEOUT)
              .compact(
                  CompactionRequest.newBuilder()
                      .setRevision(revision(leader))
                      .setPhysical(true)
                      .build());
    }
  }

  /** Waits until all members agree on a leader and serve linearizable reads. */
  private void awaitReady() throws InterruptedException {
    retry(
        "",
        () -> {
          int leader = leaderIndex();
          members.forEach(BenchCluster::revision);
          return leader;
        });
  }

  /**
   * Waits, for a second at most, until the members are nearly idle, so that the background work of
   * one cluster is not charged to the next run of the other.
   */
  void awaitIdle() throws InterruptedException {
    for (int i = 0; i < MAX_IDLE_WINDOWS; i++) {
      double before = usage().cpuSeconds();
      pause(IDLE_WINDOW);
      if (usage().cpuSeconds() - before < IDLE_CORES * IDLE_WINDOW.toMillis() / 1000) {
        return;
      }
    }
  }

  static void awaitIdle(List<BenchCluster> clusters) throws InterruptedException {
    for (BenchCluster cluster : clusters) {
      cluster.awaitIdle();
    }
  }

  /** Returns the total resource usage of all members. */
  ProcessUsage usage() {
    return members.stream()
        .map(member -> ProcessUsage.of(member.pid()))
        .reduce(new ProcessUsage(0, 0), ProcessUsage::plus);
  }

  /** Returns the part of the members' CPU time that has gone into compiling, in seconds. */
  double compilerSeconds() {
    return members.stream().mapToDouble(member -> ProcessUsage.compilerSeconds(member.pid())).sum();
  }

  /** Returns the mean resident memory of a member, in bytes. */
  long memberRssBytes() {
    return usage().rssBytes() / size();
  }

  void kill(int member) {
    members.get(member).kill();
  }

  /** Stops a member gracefully. */
  void stop(int member) {
    members.get(member).terminate();
    var unused = members.get(member).awaitExit(TIMEOUT);
  }

  /** Starts a stopped member, and waits until all members serve. */
  void startMember(int member) throws InterruptedException {
    members.get(member).start();
    awaitReady();
  }

  /** Returns the time from the start of a new learner until it has caught up, and removes it. */
  Duration timeJoin(MemberSpec spec, String peerUrl, List<String> commandPrefix)
      throws InterruptedException {
    MemberProcess leader = members.get(leaderIndex());
    long id =
        reconfigure(leader, client -> client.memberAdd(URI.create(peerUrl), /* learner= */ true))
            .getMember()
            .getID();
    awaitReady(); // etcd exits if it asks a member that has not applied the change
    long revision = revision(leader);
    try (MemberProcess learner = MemberProcess.forBenchmark(system.program(), spec)) {
      learner.setCommandPrefix(commandPrefix);
      long start = System.nanoTime();
      learner.start();
      retry(
          "",
          () -> {
            if (call(learner, MemberClient::status).getHeader().getRevision() < revision) {
              throw new BenchException("the learner did not catch up; see " + spec.home());
            }
            return revision;
          });
      return Duration.ofNanos(System.nanoTime() - start);
    } finally {
      reconfigure(leader, client -> client.memberRemove(id));
      Directories.deleteRecursively(spec.dataDir());
    }
  }

  /** A cluster rejects membership changes for a few seconds after a member has started. */
  @CanIgnoreReturnValue
  private <T> T reconfigure(MemberProcess member, Function<MemberClient, CallResult<T>> rpc)
      throws InterruptedException {
    return retry(EtcdError.UNHEALTHY.message(), () -> call(member, rpc));
  }

  /** Repeats an attempt for as long as it fails with a message that contains {@code error}. */
  @CanIgnoreReturnValue
  private <T> T retry(String error, Supplier<T> attempt) throws InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        return attempt.get();
      } catch (BenchException e) {
        if (!e.toString().contains(error) || System.nanoTime() - deadline > 0) {
          throw e;
        }
      }
      pause(POLL_INTERVAL);
    }
  }

  /** Waits, and fails if a member has exited. */
  private void pause(Duration time) throws InterruptedException {
    LockSupport.parkNanos(time.toNanos());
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

  /** Returns the revision of a linearizable read. */
  @CanIgnoreReturnValue
  private static long revision(MemberProcess member) {
    return call(member, client -> client.get("k")).getHeader().getRevision();
  }

  /** Sends an RPC on a new connection, so that no reconnect backoff delays it. */
  @CanIgnoreReturnValue
  private static <T> T call(MemberProcess member, Function<MemberClient, CallResult<T>> rpc) {
    try (MemberClient client = MemberClient.connect(member.spec().clientPort())) {
      CallResult<T> result = rpc.apply(client);
      if (!result.isSuccess()) {
        throw new BenchException(member.spec().dataDir() + ": " + result.describe());
      }
      return result.orThrow();
    }
  }

  /** Stops the members and deletes their data directories. Their logs remain. */
  @Override
  public void close() {
    members.forEach(MemberProcess::close);
    members.stream()
        .map(member -> member.spec().dataDir())
        .filter(Files::exists)
        .forEach(Directories::deleteRecursively);
  }
}
