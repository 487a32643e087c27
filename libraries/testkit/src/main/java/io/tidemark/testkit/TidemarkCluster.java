package io.tidemark.testkit;

import io.tidemark.backup.SnapshotRestore;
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
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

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

  final ClusterSettings settings;
  final Path directory;
  final RelayNetwork relayNetwork;
  final Membership membership;

  private final AdjustableLeaseClock leaseClock = new AdjustableLeaseClock(System::nanoTime);
  private final @Nullable TestCertificates certificates;

  /** Written under this object's lock, which also serializes membership changes. */
  private volatile boolean closed;

  private TidemarkCluster(ClusterSettings settings, Path directory) {
    this.settings = settings;
    this.directory = directory;
    this.certificates =
        settings.ssl() ? TestCertificates.generate(directory, settings.memberNames()) : null;
    this.relayNetwork = new RelayNetwork(settings.prefix(), 0);
    this.membership = new Membership(relayNetwork, settings.startTimeout());
    try {
      PeerAddressFile.read(peerFile(), settings.nodes()).forEach(this::register);
      if (settings.snapshot() != null && !Files.exists(peerFile())) {
        restore(settings.snapshot());
      }
      PeerAddressFile.write(peerFile(), membership.all());
    } catch (RuntimeException | Error failure) {
      relayNetwork.close();
      throw failure;
    }
  }

  /** Creates a stopped cluster. Deletes its temporary directory again on failure. */
  static TidemarkCluster of(ClusterSettings settings) {
    if (System.getProperty("os.name").startsWith("Windows")) {
      throw new UnsupportedOperationException(
          "Tidemark does not run on Windows, where Java cannot fsync a directory; run the tests in WSL 2 or in a Linux container");
    }
    if (Stream.of(Logger.class.getMethods()).noneMatch(m -> m.getName().equals("atInfo"))) {
      throw new IllegalStateException(
          "Tidemark needs SLF4J 2, but another dependency has brought version 1; declare org.slf4j:slf4j-api 2.0 or newer as a test dependency");
    }
    Path dataDirectory = settings.directory();
    Path directory;
    try {
      directory =
          dataDirectory == null
              ? Files.createTempDirectory(settings.prefix() + "-")
              : Files.createDirectories(dataDirectory);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to create the cluster directory", e);
    }
    try {
      return new TidemarkCluster(settings, directory);
    } catch (RuntimeException | Error failure) { // such as a LinkageError from Netty
      if (dataDirectory == null) {
        delete(directory);
      }
      throw failure;
    }
  }

  private Path peerFile() {
    return directory.resolve(settings.prefix() + ".peers");
  }

  private TidemarkMember register(PeerAddressFile.Entry entry) {
    int index = membership.all().size();
    relayNetwork.add(settings.clientPort(index), entry.address());
    TidemarkMember member = new TidemarkMember(this, index, entry);
    membership.register(member);
    return member;
  }

  private void restore(Path snapshot) {
    try {
      SnapshotRestore.status(snapshot); // verifies the hash, which a database file does not have
      for (TidemarkMember member : members()) {
        SnapshotRestore.restore(
            new SnapshotRestore.RestoreOptions(snapshot, member.flags(), false, 0, false, null));
      }
    } catch (IOException e) {
      throw new UncheckedIOException("failed to restore " + snapshot + ": " + e.getMessage(), e);
    }
  }

  void requireOpen() {
    if (closed) {
      throw new IllegalStateException(
          "the cluster is closed; use stop() or kill() on a cluster that must start again");
    }
  }

  boolean isClosed() {
    return closed;
  }

  /**
   * Returns a builder with the default settings: one member, no TLS and a temporary data directory.
   */
  public static ClusterBuilder builder() {
    return new ClusterBuilder();
  }

  /**
   * Starts all stopped members and blocks until they are ready, except for those that are paused or
   * partitioned from the quorum. If that fails, the cluster is closed.
   *
   * @throws IllegalArgumentException if a member's flags are invalid
   * @throws IllegalStateException if a member does not become ready within the start timeout, the
   *     cluster is closed, or the thread is interrupted
   * @throws UncheckedIOException if a member fails to start
   */
  public void start() {
    try {
      List<TidemarkMember> listed = members().stream().filter(membership::isListed).toList();
      listed.forEach(TidemarkMember::launch);
      membership.awaitReady();
      listed.forEach(TidemarkMember::requireNotTerminated);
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
    members().forEach(TidemarkMember::stop);
  }

  /** {@linkplain TidemarkMember#kill Kills} all members at once. Their data is kept. */
  public void kill() {
    forEachMemberInParallel(TidemarkMember::kill);
  }

  /**
   * Adds a voting member, starts it, and blocks until it is ready. The cluster stays available
   * meanwhile, and no credentials are needed. In a partition, the member joins the majority.
   *
   * @return the new member, which has the next index
   * @throws IllegalArgumentException if the member's flags are invalid
   * @throws IllegalStateException if the cluster has no quorum, or a step exceeds the start timeout
   * @throws UncheckedIOException if the member fails to start
   */
  public synchronized TidemarkMember addMember() {
    requireOpen();
    membership.requireQuorum("add a member", null);
    TidemarkMember member = createMember();
    try {
      membership.add(member);
    } catch (RuntimeException failure) {
      try {
        removeMember(member);
      } catch (RuntimeException alsoFailed) {
        failure.addSuppressed(alsoFailed);
      }
      throw failure;
    }
    return member;
  }

  /**
   * Creates a stopped member that is not in the member list yet, to test code that changes the
   * membership itself. Pass its {@linkplain TidemarkMember#peerEndpoint peer URL} to {@code
   * MemberAdd}, and then start it.
   *
   * @return the new member, which has the next index
   * @throws IllegalStateException if the cluster is closed
   */
  public synchronized TidemarkMember createMember() {
    requireOpen();
    TidemarkMember member = register(new PeerAddressFile.Entry(null, false, false));
    membership
        .proposer(null)
        .ifPresent(neighbor -> relayNetwork.placeBeside(member.index(), neighbor.index()));
    PeerAddressFile.write(peerFile(), membership.all());
    return member;
  }

  /**
   * Removes a member from the member list, unless that has been done, and stops it for good. It may
   * be the leader, or be stopped already. The other members keep their indexes.
   *
   * @throws IllegalArgumentException if the member belongs to another cluster
   * @throws IllegalStateException if the cluster has no quorum or would lose it, or the change
   *     exceeds the start timeout
   */
  public synchronized void removeMember(TidemarkMember member) {
    requireOpen();
    if (!membership.all().contains(member)) {
      throw new IllegalArgumentException(member + " belongs to another cluster");
    }
    membership.remove(member);
    member.markRemoved();
    member.stop();
    PeerAddressFile.write(peerFile(), membership.all());
  }

  /** Returns the number of members, including stopped ones. */
  public int size() {
    return members().size();
  }

  /**
   * Returns all members, including stopped ones, but not those passed to {@link #removeMember}.
   *
   * @return an unmodifiable list in index order
   */
  public List<TidemarkMember> members() {
    return membership.current();
  }

  /**
   * Returns one member.
   *
   * @param index the member's index, which counts from 0 in the order of creation
   * @return the member, which may be stopped or removed
   * @throws IndexOutOfBoundsException if {@code index} is out of range
   */
  public TidemarkMember member(int index) {
    return membership.all().get(index);
  }

  /**
   * Returns the members' client URLs, which stay the same across restarts.
   *
   * @return an unmodifiable list in index order
   */
  public List<URI> clientEndpoints() {
    return members().stream().map(TidemarkMember::clientEndpoint).toList();
  }

  /**
   * Returns the members' advertised peer URLs.
   *
   * @return an unmodifiable list in index order
   */
  public List<URI> peerEndpoints() {
    return members().stream().map(TidemarkMember::peerEndpoint).toList();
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
    return awaitLeaderAmong(new HashSet<>(members()));
  }

  /**
   * Waits up to 30 seconds for another member to be the leader, typically after the leader was
   * killed or isolated.
   *
   * @throws IllegalStateException if there is no such leader within 30 seconds, or the thread is
   *     interrupted
   */
  public TidemarkMember awaitLeaderOtherThan(TidemarkMember formerLeader) {
    Set<TidemarkMember> others = new HashSet<>(members());
    others.remove(formerLeader);
    return awaitLeaderAmong(others);
  }

  private TidemarkMember awaitLeaderAmong(Set<TidemarkMember> candidates) {
    requireOpen();
    return Polling.await(
            LEADER_TIMEOUT,
            () ->
                candidates.stream()
                    .filter(TidemarkMember::isLeader)
                    .max(Comparator.comparingLong(TidemarkMember::term)))
        .orElseThrow(() ->
            new IllegalStateException(
                "no leader among " + candidates + " within " + LEADER_TIMEOUT));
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
    Set<TidemarkMember> others = new HashSet<>(members());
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
   * is kept. Further calls do nothing.
   *
   * @throws UncheckedIOException if the temporary directory cannot be deleted
   */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    boolean temporary = settings.directory() == null;
    forEachMemberInParallel(temporary ? TidemarkMember::kill : TidemarkMember::stop);
    relayNetwork.close();
    if (temporary) {
      delete(directory);
    } else if (Files.exists(directory)) {
      // A client may have removed members.
      members().stream().filter(m -> !membership.isListed(m)).forEach(TidemarkMember::markRemoved);
      PeerAddressFile.write(peerFile(), membership.all());
    }
  }

  /**
   * Runs the action for all members in parallel, because each shutdown blocks until the member's
   * threads have ended.
   */
  private void forEachMemberInParallel(Consumer<TidemarkMember> action) {
    List<Thread> threads =
        members().stream().map(m -> new Thread(() -> action.accept(m), m + "-close")).toList();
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
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(path);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("failed to delete " + directory, e);
    }
  }
}
