package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.Admission;
import io.tidemark.ctl.bench.Endpoint;
import io.tidemark.ctl.bench.LoadFailure;
import io.tidemark.ctl.bench.MemberCalls;
import io.tidemark.ctl.bench.MemberView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The members of one contender on this machine. Blocking; one thread at a time. */
final class LocalCluster implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(5);
  private static final long POLL_MILLIS = 200;
  private static final long READY_NANOS = 180_000_000_000L;

  private static final double IDLE_CORES = 0.2;
  private static final int IDLE_POLLS_MAX = 5;

  private static final Admission ROOT = new Admission(true, "root", "compare");

  private final Contender contender;
  private final Path directory;
  private final int basePort;
  private final Shape shape;
  private final List<Endpoint> endpoints = new ArrayList<>();
  private final List<MemberProcess> members = new ArrayList<>();

  /** Processor time of members that were replaced. */
  private double goneCpuSeconds;

  /** One that isn't started. */
  LocalCluster(Contender contender, Path directory, int basePort, Shape shape) {
    this.contender = contender;
    this.directory = directory;
    this.basePort = basePort;
    this.shape = shape;
    for (int i = 0; i < shape.members(); i++) {
      endpoints.add(
          new Endpoint(HOST, basePort + i, shape.secured() ? ROOT.unsigned() : Admission.OPEN));
    }
  }

  /** Starts the members: clients on {@code basePort} and the next ones, peers ten above. */
  static LocalCluster start(Contender contender, Path directory, int basePort, Shape shape) {
    LocalCluster cluster = new LocalCluster(contender, directory, basePort, shape);
    try {
      Files.createDirectories(directory);
      for (int i = 0; i < shape.members(); i++) {
        cluster.members.add(cluster.start(i, "new"));
      }
    } catch (IOException e) {
      cluster.close();
      throw new LoadFailure("preparing " + directory + ": " + e.getMessage(), e);
    } catch (LoadFailure e) {
      cluster.close();
      throw e;
    }
    return cluster;
  }

  private MemberProcess start(int member, String clusterState) {
    return MemberProcess.start(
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
      Contender contender,
      Path directory,
      int basePort,
      int member,
      Shape shape,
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

  Contender contender() {
    return contender;
  }

  List<Endpoint> endpoints() {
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
        for (Endpoint endpoint : endpoints) {
          MemberCalls.read(endpoint, PROBE_DEADLINE);
        }
        return;
      } catch (LoadFailure e) {
        if (System.nanoTime() > deadline) {
          throw e;
        }
        for (MemberProcess member : members) {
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
      MemberView view = MemberView.of(endpoints.get(i), PROBE_DEADLINE);
      if (view.leaderId() == 0 || (leaderId != 0 && leaderId != view.leaderId())) {
        throw new LoadFailure(contender.name() + ": no leader that all members agree on");
      }
      leaderId = view.leaderId();
      if (view.isLeader()) {
        leader = i;
      }
    }
    if (leader < 0) {
      throw new LoadFailure(contender.name() + ": the leader is not one of the members");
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
  ProcUsage usage() {
    return members.stream()
        .map(MemberProcess::usage)
        .reduce(new ProcUsage(goneCpuSeconds, 0), ProcUsage::plus);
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
    MemberCalls.compact(endpoints.get(leader()));
  }

  /** Has the next member lead, and waits until all agree on it. */
  void moveLeader() throws InterruptedException {
    int leader = leader();
    MemberCalls.moveLeader(endpoints.get(leader), id(after(leader)));
    awaitReady();
  }

  /** Replaces a follower by a new member without data and waits until that has caught up. */
  void replaceFollower() throws InterruptedException {
    int leader = leader();
    int gone = after(leader);
    goneCpuSeconds += members.get(gone).usage().cpuSeconds(); // it ends once it is removed
    MemberCalls.removeMember(endpoints.get(leader), id(gone));
    members.get(gone).close();
    deleteAll(directory.resolve("m" + gone));
    MemberCalls.addMember(endpoints.get(leader), url(basePort + 10 + gone));
    members.set(gone, start(gone, "existing"));
    awaitReady();
  }

  private int after(int member) {
    return (member + 1) % members.size();
  }

  private long id(int member) {
    return MemberView.of(endpoints.get(member), PROBE_DEADLINE).memberId();
  }

  /** Deletes a directory with everything in it. */
  static void deleteAll(Path directory) {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    } catch (IOException e) {
      throw new LoadFailure("deleting " + directory + ": " + e.getMessage(), e);
    }
  }

  /** At once and without asking; for the shutdown hook. */
  void kill() {
    members.forEach(MemberProcess::kill);
  }

  @Override
  public void close() {
    members.forEach(MemberProcess::terminate);
    members.forEach(MemberProcess::close);
  }
}
