package io.tidemark.testkit;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.testkit.network.RelayNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A Tidemark cluster that runs inside this JVM, for tests. Its members are real servers with Raft
 * logs and stores on disk, connected by loopback sockets. Several independent clusters can run at
 * the same time.
 *
 * <pre>{@code
 * try (TidemarkCluster cluster = TidemarkCluster.builder().withNodes(3).start()) {
 *   Client client = Client.builder().endpoints(cluster.clientEndpoints()).build();
 *   cluster.awaitLeader().kill();
 * }
 * }</pre>
 *
 * <p>Thread-safe. Methods that start or stop members block until they are done. Closing the cluster
 * stops all members and deletes their data, unless {@link ClusterBuilder#withDataDirectory} was
 * used.
 */
public final class TidemarkCluster implements AutoCloseable {
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(30);
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final Duration startTimeout;
  private final Path directory;
  private final boolean temporary;
  private final RelayNetwork relayNetwork;
  private final AdjustableLeaseClock leaseClock = new AdjustableLeaseClock(System::nanoTime);
  private final @Nullable TestCertificates certificates;
  private final List<TidemarkMember> members;

  private TidemarkCluster(ClusterBuilder builder, Path directory) {
    this.startTimeout = builder.startTimeout();
    this.directory = directory;
    this.temporary = builder.directory() == null;
    this.certificates = builder.ssl() ? TestCertificates.generate(directory) : null;
    this.relayNetwork =
        temporary ? network(builder, List.of()) : persistentNetwork(builder, directory);
    this.members =
        IntStream.range(0, builder.nodes())
            .mapToObj(
                i ->
                    new TidemarkMember(
                        i,
                        MemberLaunchSpec.of(builder, i, directory, relayNetwork, certificates),
                        relayNetwork,
                        leaseClock))
            .toList();
  }

  /** Creates a stopped cluster. Deletes its temporary directory again on failure. */
  static TidemarkCluster of(ClusterBuilder builder) {
    if (System.getProperty("os.name").startsWith("Windows")) {
      throw new UnsupportedOperationException(
          "Tidemark does not run on Windows, where Java cannot fsync a directory; run the tests in WSL 2 or in a Linux container");
    }
    Path dataDirectory = builder.directory();
    Path directory;
    try {
      directory =
          dataDirectory == null
              ? Files.createTempDirectory(builder.prefix() + "-")
              : Files.createDirectories(dataDirectory);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to create the cluster directory", e);
    }
    try {
      return new TidemarkCluster(builder, directory);
    } catch (RuntimeException | Error failure) { // such as a LinkageError from Netty
      if (dataDirectory == null) {
        delete(directory);
      }
      throw failure;
    }
  }

  private static RelayNetwork network(ClusterBuilder builder, List<HostPort> peers) {
    return new RelayNetwork(builder.prefix(), builder.nodes(), peers);
  }

  private static RelayNetwork persistentNetwork(ClusterBuilder builder, Path directory) {
    Path file = directory.resolve(builder.prefix() + ".peers");
    RelayNetwork relayNetwork = network(builder, PeerAddressFile.read(file, builder.nodes()));
    try {
      PeerAddressFile.writeIfAbsent(file, relayNetwork.peerAddresses());
      return relayNetwork;
    } catch (UncheckedIOException e) {
      relayNetwork.close();
      throw e;
    }
  }

  /**
   * Returns a builder with the default settings: one member, no TLS and a temporary data directory.
   */
  public static ClusterBuilder builder() {
    return new ClusterBuilder();
  }

  /**
   * Starts all stopped members and blocks until every member is ready. If that fails, the cluster
   * is closed.
   *
   * @throws IllegalArgumentException if a member's flags are invalid
   * @throws IllegalStateException if a member does not become ready within the start timeout, or
   *     the thread is interrupted
   * @throws UncheckedIOException if a member fails to start
   */
  public void start() {
    try {
      members.forEach(TidemarkMember::launch);
      members.forEach(member -> member.awaitReady(startTimeout));
    } catch (RuntimeException | Error failure) {
      close();
      throw failure;
    }
  }

  /**
   * Stops all members gracefully and starts them again with the same data and endpoints. Equivalent
   * to {@link #stop} followed by {@link #start}, and fails in the same ways.
   */
  public void restart() {
    stop();
    start();
  }

  /**
   * Heals all partitions and stops the members gracefully, one after another. Their data is kept.
   */
  public void stop() {
    relayNetwork.heal();
    members.forEach(TidemarkMember::stop);
  }

  /** Returns the number of members, including stopped ones. */
  public int size() {
    return members.size();
  }

  /**
   * Returns all members, including stopped ones.
   *
   * @return an unmodifiable list in index order
   */
  public List<TidemarkMember> members() {
    return members;
  }

  /**
   * Returns one member.
   *
   * @param index the member's index, from 0 to {@code size() - 1}
   * @return the member, which may be stopped
   * @throws IndexOutOfBoundsException if {@code index} is out of range
   */
  public TidemarkMember member(int index) {
    return members.get(index);
  }

  /**
   * Returns the members' client URLs, which do not change during the cluster's lifetime.
   *
   * @return an unmodifiable list in index order
   */
  public List<URI> clientEndpoints() {
    return members.stream().map(TidemarkMember::clientEndpoint).toList();
  }

  /**
   * Returns the members' advertised peer URLs.
   *
   * @return an unmodifiable list in index order
   */
  public List<URI> peerEndpoints() {
    return members.stream().map(TidemarkMember::peerEndpoint).toList();
  }

  /**
   * Returns the generated certificate files, or empty unless {@link ClusterBuilder#withSsl} enabled
   * TLS.
   */
  public Optional<TestCertificates> certificates() {
    return Optional.ofNullable(certificates);
  }

  /** Returns the clock that drives lease expiry, which all members of this cluster share. */
  public AdjustableLeaseClock leaseClock() {
    return leaseClock;
  }

  /**
   * Waits up to 30 seconds for a leader. A paused or isolated leader may be returned until the
   * other members elect a new one; see {@link #awaitLeaderOtherThan}.
   *
   * @return the leader, or the one with the highest term if several members claim to be the leader
   * @throws IllegalStateException if there is no leader within 30 seconds, or the thread is
   *     interrupted
   */
  public TidemarkMember awaitLeader() {
    return awaitLeaderAmong(new HashSet<>(members));
  }

  /**
   * Waits up to 30 seconds for another member to be the leader, typically after the leader was
   * killed or isolated.
   *
   * @throws IllegalStateException if there is no such leader within 30 seconds, or the thread is
   *     interrupted
   */
  public TidemarkMember awaitLeaderOtherThan(TidemarkMember formerLeader) {
    Set<TidemarkMember> others = new HashSet<>(members);
    others.remove(formerLeader);
    return awaitLeaderAmong(others);
  }

  private TidemarkMember awaitLeaderAmong(Set<TidemarkMember> candidates) {
    long deadline = System.nanoTime() + LEADER_TIMEOUT.toNanos();
    while (System.nanoTime() - deadline < 0) {
      Optional<TidemarkMember> leader =
          candidates.stream()
              .filter(TidemarkMember::isLeader)
              .max(Comparator.comparingLong(TidemarkMember::term));
      if (leader.isPresent()) {
        return leader.get();
      }
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
      if (Thread.interrupted()) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while waiting for a leader");
      }
    }
    throw new IllegalStateException("no leader among " + candidates + " within " + LEADER_TIMEOUT);
  }

  /**
   * Partitions the peer network, so that no traffic passes between members of different groups.
   * Clients can still reach all members. Replaces any earlier partition, including one-way
   * partitions.
   *
   * @param groups the sets of members that can still communicate; a member that is in no group is
   *     isolated
   */
  @SafeVarargs
  public final void partition(Set<TidemarkMember>... groups) {
    List<Set<Integer>> indexGroups = new ArrayList<>();
    for (Set<TidemarkMember> group : groups) {
      indexGroups.add(group.stream().map(TidemarkMember::index).collect(Collectors.toSet()));
    }
    relayNetwork.partition(indexGroups);
  }

  /**
   * Partitions one member from all the others, replacing any earlier partition. Clients can still
   * reach it.
   */
  public void isolate(TidemarkMember member) {
    Set<TidemarkMember> others = new HashSet<>(members);
    others.remove(member);
    partition(Set.of(member), others);
  }

  /**
   * Adds a one-way partition. Traffic in the opposite direction is not affected.
   *
   * @param from the member whose traffic is held back
   * @param to the member that stops receiving it
   */
  public void cutOneWay(TidemarkMember from, TidemarkMember to) {
    relayNetwork.cutOneWay(from.index(), to.index());
  }

  /**
   * Removes all partitions and delivers the traffic that was held back. Paused members stay paused.
   */
  public void heal() {
    relayNetwork.heal();
  }

  /**
   * Stops all members and releases the cluster's ports and threads. With a temporary directory, the
   * members are killed and the data is deleted; otherwise they are stopped gracefully and the data
   * is kept.
   *
   * @throws UncheckedIOException if the temporary directory cannot be deleted
   */
  @Override
  public void close() {
    forEachMemberInParallel(temporary ? TidemarkMember::kill : TidemarkMember::stop);
    relayNetwork.close();
    if (temporary) {
      delete(directory);
    }
  }

  /**
   * Runs the action for all members in parallel, because each shutdown blocks until the member's
   * threads have ended.
   */
  private void forEachMemberInParallel(Consumer<TidemarkMember> action) {
    List<Thread> threads =
        members.stream().map(m -> new Thread(() -> action.accept(m), m + "-close")).toList();
    threads.forEach(Thread::start);
    boolean interrupted = false;
    for (Thread thread : threads) {
      while (thread.isAlive()) {
        try {
          thread.join();
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private static void delete(Path directory) {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(path);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("failed to delete " + directory, e);
    }
  }
}
