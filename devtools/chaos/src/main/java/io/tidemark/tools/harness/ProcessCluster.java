package io.tidemark.tools.harness;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.testkit.network.RelayNetwork;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A test cluster whose members run as separate processes in a temporary directory, like {@code
 * EtcdProcessCluster} in etcd's e2e framework. Members are indexed from 0. {@link #close} kills all
 * members and deletes the directory.
 */
public final class ProcessCluster implements AutoCloseable {
  /** Only detects a hang: on a busy machine, JVMs that start together need over a minute. */
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(5);

  private static final Duration RESTORE_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(30);

  private static final Set<ProcessCluster> RUNNING = ConcurrentHashMap.newKeySet();

  private final ClusterSpec clusterSpec;
  private final Path directory;
  private final List<MemberProcess> members = new ArrayList<>();
  private final List<MemberClient> clients = new ArrayList<>();
  private final List<TmpfsDisk> disks = new ArrayList<>();
  private final List<MemberClock> clocks = new ArrayList<>();
  private final List<PowerLossSimulator> powerSimulators = new ArrayList<>();
  private final List<Integer> peerPorts;
  private final @Nullable RelayNetwork links;

  private ProcessCluster(ClusterSpec clusterSpec) {
    this.clusterSpec = clusterSpec;
    this.directory = temporaryDirectory();
    this.peerPorts = PortAllocator.allocate(clusterSpec.members);
    List<Integer> clientPorts = PortAllocator.allocate(clusterSpec.members);
    this.links = clusterSpec.proxied ? network(clientPorts, peerPorts) : null;
    String initialCluster =
        IntStream.range(0, clusterSpec.members)
            .mapToObj(
                i -> name(i) + "=" + clusterSpec.peerScheme + "://127.0.0.1:" + peerPorts.get(i))
            .collect(Collectors.joining(","));
    clusterSpec.smallDisks.forEach(i -> disks.add(TmpfsDisk.mount(directory.resolve(name(i)))));
    @Nullable Path library = clusterSpec.powerLoss ? PowerLossSimulator.library(directory) : null;
    for (int i = 0; i < clusterSpec.members; i++) {
      if (library != null) {
        powerSimulators.add(new PowerLossSimulator(library, directory, name(i)));
      }
      if (clusterSpec.fakeClocks) {
        clocks.add(
            MemberClock.create(directory.resolve(name(i) + ".clock"), PortAllocator.allocate()));
      }
      MemberSpec spec =
          new MemberSpec(
              name(i),
              clientPorts.get(i),
              peerPorts.get(i),
              clusterSpec.peerScheme,
              directory,
              initialCluster,
              clusterSpec.flags,
              environment(i));
      add(spec);
    }
  }

  private void add(MemberSpec spec) {
    MemberProcess member = new MemberProcess(clusterSpec.product, spec);
    member.setLauncher(clusterSpec.launcher);
    members.add(member);
    clients.add(MemberClient.connect(spec.clientPort()));
  }

  private static RelayNetwork network(List<Integer> clientPorts, List<Integer> peerPorts) {
    RelayNetwork network = new RelayNetwork("harness", peerPorts.size());
    for (int i = 0; i < peerPorts.size(); i++) {
      network.attach(i, clientPorts.get(i), peerPorts.get(i));
    }
    return network;
  }

  /**
   * Returns the value of {@code tidemark.peer.routes} that makes a member connect to each peer
   * through the fault-injecting proxy for that link.
   */
  private String peerRoutes(RelayNetwork network, int dialer) {
    return IntStream.range(0, peerPorts.size())
        .filter(listener -> listener != dialer)
        .mapToObj(
            i -> "127.0.0.1:" + peerPorts.get(i) + "=127.0.0.1:" + network.linkPort(dialer, i))
        .collect(Collectors.joining(","));
  }

  /** Starts all members and waits until each serves requests. */
  static ProcessCluster start(ClusterSpec clusterSpec, Consumer<MemberProcess> prepare) {
    ProcessCluster cluster = new ProcessCluster(clusterSpec);
    RUNNING.add(cluster);
    try {
      cluster.members.forEach(prepare);
      clusterSpec.snapshot.ifPresent(cluster::restoreAll);
      cluster.members.forEach(MemberProcess::start);
      for (int i = 0; i < clusterSpec.members; i++) {
        cluster.awaitServing(i);
      }
      return cluster;
    } catch (RuntimeException | Error e) {
      e.addSuppressed(new AssertionError(cluster.logs()));
      cluster.close();
      throw e;
    }
  }

  public int size() {
    return members.size();
  }

  public Product product() {
    return clusterSpec.product;
  }

  public MemberProcess member(int index) {
    return members.get(index);
  }

  public MemberClient client(int index) {
    return clients.get(index);
  }

  public List<MemberClient> clients() {
    return List.copyOf(clients);
  }

  /** Returns a member's client endpoint as {@code host:port}. */
  public String endpoint(int index) {
    return members.get(index).spec().endpoint();
  }

  /** Returns all client endpoints, comma-separated. */
  public String endpoints() {
    return members.stream().map(m -> m.spec().endpoint()).collect(Collectors.joining(","));
  }

  /** Returns the directory of the members' data and logs. Tests may create files in it. */
  public Path directory() {
    return directory;
  }

  /** Scrapes a member's metrics. */
  public MemberMetrics metrics(int index) {
    try {
      return MemberMetrics.of(members.get(index).spec().clientUrl());
    } catch (IOException e) {
      throw new UncheckedIOException("failed to scrape the metrics of " + name(index), e);
    }
  }

  /** Returns the proxies between members. Requires {@link ClusterSpec#withPeerProxies}. */
  public RelayNetwork links() {
    if (links == null) {
      throw new IllegalStateException(
          "cluster has no peer proxies; use ClusterSpec.withPeerProxies()");
    }
    return links;
  }

  /** Returns the clock of an initial member. Requires {@link ClusterSpec#withFakeClocks}. */
  public MemberClock clock(int index) {
    if (!clusterSpec.fakeClocks) {
      throw new IllegalStateException(
          "cluster has no fake clocks; use ClusterSpec.withFakeClocks()");
    }
    return clocks.get(index);
  }

  /**
   * Returns the power loss simulator of an initial member. Requires {@link
   * ClusterSpec#withPowerLoss}.
   */
  public PowerLossSimulator powerLossSimulator(int index) {
    if (!clusterSpec.powerLoss) {
      throw new IllegalStateException(
          "cluster has no power loss simulators; use ClusterSpec.withPowerLoss()");
    }
    return powerSimulators.get(index);
  }

  /** Kills a member with SIGKILL. */
  public void kill(int index) {
    members.get(index).kill();
  }

  /** Starts a stopped member and waits until it serves requests. */
  public void restart(int index) {
    members.get(index).start();
    awaitServing(index);
  }

  /** Restores the data directory of a stopped member from a snapshot file. */
  public void restoreFrom(int index, Path snapshot) {
    MemberSpec spec = members.get(index).spec();
    ExternalCommand program =
        product() == Product.TIDEMARK
            ? ExternalCommand.of(Product.script("tidemarkctl").toString())
            : EtcdBinaries.etcdutl();
    ExternalCommand.Result result =
        program
            .withArgs("snapshot", "restore", snapshot.toString())
            .withArgs(spec.initialClusterFlags().toArray(String[]::new))
            .run(RESTORE_TIMEOUT);
    if (result.exitCode() != 0) {
      throw new AssertionError("failed to restore " + spec.name() + "\n" + result.describe());
    }
  }

  private void restoreAll(Path snapshot) {
    for (int i = 0; i < size(); i++) {
      restoreFrom(i, snapshot);
    }
  }

  /** Starts several stopped members concurrently and waits until they serve requests. */
  public void restartAll(Set<Integer> indexes) {
    indexes.forEach(index -> members.get(index).start());
    indexes.forEach(this::awaitServing);
  }

  /**
   * Allocates ports and a spec for a new member, without starting it or adding it to the cluster.
   *
   * @return the new member's index
   */
  public int allocateMember() {
    int index = members.size();
    int clientPort = PortAllocator.allocate();
    MemberSpec spec =
        new MemberSpec(
            name(index),
            clientPort,
            PortAllocator.allocate(),
            clusterSpec.peerScheme,
            directory,
            "",
            clusterSpec.flags,
            environment(index));
    add(spec);
    return index;
  }

  /**
   * Starts a new member with {@code --initial-cluster-state=existing} and waits until it logs that
   * it is ready.
   */
  public void join(int index, String initialCluster) {
    MemberSpec spec = members.get(index).spec();
    List<String> flags = new ArrayList<>(clusterSpec.flags);
    flags.add("--initial-cluster-state=existing");
    members.get(index).setSpec(spec.withInitialCluster(initialCluster, flags));
    members.get(index).start();
    members.get(index).awaitReadyLine(READY_TIMEOUT);
    clients.get(index).resetConnectBackoff();
  }

  /** Blocks until a member has logged that it is ready and serves a linearizable read. */
  public void awaitServing(int index) {
    members.get(index).awaitReadyLine(READY_TIMEOUT);
    clients.get(index).resetConnectBackoff();
    Await.until(
        "a linearizable read through " + name(index),
        READY_TIMEOUT,
        () -> passedReadBarrier(clients.get(index).get("health")));
  }

  /** A member checks the permissions of a read after its barrier. */
  private static boolean passedReadBarrier(CallResult<?> read) {
    return read.isSuccess() || read.describe().endsWith(EtcdError.USER_EMPTY.message());
  }

  /**
   * Waits until a majority of the given members agree on a leader among them, and returns its
   * index.
   */
  public int awaitLeader(Set<Integer> among) {
    return Await.value("a leader among " + among, LEADER_TIMEOUT, () -> agreedLeader(among));
  }

  public int awaitLeader() {
    return awaitLeader(all());
  }

  /** Returns the lowest member index other than {@code index}. */
  public int otherThan(int index) {
    return index == 0 ? 1 : 0;
  }

  /** Returns all member indexes except {@code index}. */
  public Set<Integer> allBut(int index) {
    Set<Integer> others = all();
    others.remove(index);
    return others;
  }

  /** Returns all member indexes in ascending order. */
  public Set<Integer> all() {
    return IntStream.range(0, size()).boxed().collect(Collectors.toCollection(TreeSet::new));
  }

  private @Nullable Integer agreedLeader(Set<Integer> among) {
    Map<Long, Integer> byId = new HashMap<>();
    Map<Long, Integer> votes = new HashMap<>();
    for (int i : among) {
      MemberClient shortTimeoutClient = clients.get(i).withTimeout(Duration.ofSeconds(1));
      shortTimeoutClient.resetConnectBackoff();
      CallResult<StatusResponse> status = shortTimeoutClient.status();
      if (status.isSuccess()) {
        StatusResponse response = status.orThrow();
        byId.put(response.getHeader().getMemberId(), i);
        votes.merge(response.getLeader(), 1, Integer::sum);
      }
    }
    for (Map.Entry<Long, Integer> vote : votes.entrySet()) {
      Integer leader = byId.get(vote.getKey());
      if (leader != null && vote.getValue() * 2 > among.size()) {
        return leader;
      }
    }
    return null;
  }

  /** Deletes all data of a stopped member. */
  public void eraseData(int index) {
    Directories.deleteRecursively(members.get(index).spec().dataDir().resolve("member"));
  }

  /** Copies the members' log files into an existing directory. */
  public void copyLogsTo(Path to) {
    try {
      for (MemberProcess member : members) {
        Path log = directory.resolve(member.spec().name() + ".log");
        if (Files.exists(log)) {
          Files.copy(log, to.resolve(log.getFileName()), StandardCopyOption.REPLACE_EXISTING);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the recent output of every member, for failure messages. */
  public String logs() {
    return members.stream()
        .map(m -> "---- " + m.spec().name() + " ----\n" + m.recentOutput())
        .collect(Collectors.joining("\n"));
  }

  /** Returns the recent output of all clusters that this JVM is running. Thread-safe. */
  public static String logsOfAllClusters() {
    return RUNNING.stream().map(ProcessCluster::logs).collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    RUNNING.remove(this);
    clients.forEach(MemberClient::close);
    members.forEach(MemberProcess::close);
    if (links != null) {
      links.close();
    }
    disks.forEach(TmpfsDisk::close);
    Directories.deleteRecursively(directory);
  }

  private Map<String, String> environment(int index) {
    Map<String, String> environment = new HashMap<>();
    String routes = links == null ? "" : " -Dtidemark.peer.routes=" + peerRoutes(links, index);
    environment.put("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS + routes);
    List<String> preloaded = new ArrayList<>();
    if (index < clocks.size()) {
      environment.putAll(clocks.get(index).environment());
      preloaded.add(MemberClock.library().toString());
    }
    if (index < powerSimulators.size()) {
      environment.putAll(powerSimulators.get(index).environment());
      preloaded.add(powerSimulators.get(index).library().toString());
    }
    if (!preloaded.isEmpty()) {
      environment.put("LD_PRELOAD", String.join(":", preloaded));
    }
    return environment;
  }

  private static String name(int index) {
    return "m" + index;
  }

  private static Path temporaryDirectory() {
    try {
      Path parent = Path.of(System.getProperty("it.tmp", System.getProperty("java.io.tmpdir")));
      Files.createDirectories(parent);
      return Files.createTempDirectory(parent, "cluster");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
