package io.tidemark.testkit;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.member.RaftMember;
import io.tidemark.server.EmbeddingOptions;
import io.tidemark.server.Member;
import io.tidemark.testkit.network.RelayNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One member of a {@link TidemarkCluster}, running or stopped. Its endpoints stay the same across
 * restarts.
 *
 * <p>Thread-safe. Methods that start or stop the member block until they are done.
 */
public final class TidemarkMember {
  private final TidemarkCluster cluster;
  private final RelayNetwork relayNetwork;
  private final Membership membership;
  private final int index;
  private final String name;
  private final boolean initial;

  /** A server, with futures that the server copies on each call. */
  private record Run(
      Member server, CompletableFuture<Void> ready, CompletableFuture<Void> terminated) {}

  /** Written under this object's lock, which is held throughout a start or a stop. */
  private volatile @Nullable Run running;

  private volatile boolean removed;

  TidemarkMember(TidemarkCluster cluster, int index, PeerAddressFile.Entry entry) {
    this.cluster = cluster;
    this.relayNetwork = cluster.relayNetwork;
    this.membership = cluster.membership;
    this.index = index;
    this.name = cluster.settings.name(index);
    this.initial = entry.initial();
    this.removed = entry.removed();
  }

  /** Returns whether this member is one of those that formed the cluster. */
  boolean isInitial() {
    return initial;
  }

  boolean isRemoved() {
    return removed;
  }

  void markRemoved() {
    removed = true;
  }

  /** Returns this member's index for {@link TidemarkCluster#member}. It never changes. */
  public int index() {
    return index;
  }

  /** Returns the name of this member in the member list, by default {@code <prefix>-<index>}. */
  public String name() {
    return name;
  }

  /** Returns the URL to which clients connect. It is an {@code https} URL if TLS is enabled. */
  public URI clientEndpoint() {
    return url(cluster.settings.ssl() ? "https" : "http", relayNetwork.clientAddress(index));
  }

  /** Returns this member's advertised peer URL, as it appears in the member list. */
  public URI peerEndpoint() {
    return url("http", relayNetwork.peerAddresses().get(index));
  }

  private static URI url(String scheme, HostPort address) {
    return URI.create(scheme + "://" + address.host() + ":" + address.port());
  }

  /** Returns this member's {@code --data-dir}. */
  public Path dataDirectory() {
    return cluster.directory.resolve(name);
  }

  /**
   * Returns whether it has been started, and has not been stopped, killed or removed, nor failed,
   * since. A paused member is running.
   */
  public boolean isRunning() {
    return run().isPresent();
  }

  private Optional<Run> run() {
    return Optional.ofNullable(running).filter(run -> !run.terminated().isDone());
  }

  /** Returns whether this member is running, but not ready yet. */
  boolean isStarting() {
    return run().filter(run -> !run.ready().isDone()).isPresent();
  }

  /** Returns the Raft member, if this member is running and has become ready. */
  Optional<RaftMember> servingRaft() {
    return run().filter(run -> run.ready().isDone()).map(run -> run.server().raft());
  }

  /**
   * Returns whether this member is running and considers itself the leader. Shortly after an
   * election, two members may do so.
   */
  public boolean isLeader() {
    return run().filter(run -> run.server().isLeader()).isPresent();
  }

  /** Returns this member's current Raft term, or 0 if it is stopped. */
  long term() {
    return run().map(run -> run.server().term()).orElse(0L);
  }

  /**
   * Returns this member's ID, as it appears in member lists and response headers.
   *
   * @throws IllegalStateException if the member is not running
   */
  public long id() {
    return server().id();
  }

  /**
   * Returns the underlying server, for operations that this class does not offer.
   *
   * @return the running server; each restart creates a new instance
   * @throws IllegalStateException if the member is not running
   */
  public Member server() {
    Run run = running;
    if (run == null) {
      throw new IllegalStateException(name + " is not running");
    }
    return run.server();
  }

  /** Starts the member without waiting for it to become ready. Does nothing if it is running. */
  synchronized void launch() {
    cluster.requireOpen();
    if (isRunning()) {
      return;
    }
    if (removed || !membership.isListed(this)) {
      throw new IllegalStateException(
          name + " is not in the member list, so it cannot start; use TidemarkCluster.addMember()");
    }
    kill(); // releases a server that has failed
    EmbeddingOptions embeddingOptions =
        EmbeddingOptions.defaults()
            .withLeaseClock(cluster.leaseClock()::nanos)
            .withPeerRoutes(address -> relayNetwork.route(index, address));
    try {
      Member member = Member.start(config(), embeddingOptions);
      relayNetwork.attach(index, member.clientPorts().get(0), member.peerPort());
      running = new Run(member, member.ready(), member.terminated());
    } catch (IOException e) {
      throw new UncheckedIOException(name + " failed to start: " + e.getMessage(), e);
    }
  }

  List<String> flags() {
    return cluster.settings.flags(
        this, membership.initialCluster(this), cluster.certificates().orElse(null));
  }

  MemberConfig config() {
    ConfigResult result =
        MemberConfigReader.read(flags().toArray(String[]::new), cluster.settings.environment());
    if (result instanceof ConfigResult.Valid valid) {
      return valid.config();
    }
    Object errors = result instanceof ConfigResult.Invalid invalid ? invalid.errors() : result;
    throw new IllegalArgumentException("invalid flags for " + name + ": " + errors);
  }

  /** Throws if the server has stopped by itself. */
  void requireNotTerminated() {
    Run run = running;
    if (run != null && run.terminated().isDone()) {
      Throwable cause = run.terminated().handle((ended, failure) -> failure).join();
      throw new IllegalStateException(
          name + (cause == null ? " has been removed from its cluster" : " has failed"), cause);
    }
  }

  /**
   * Starts this member unless it is running, and waits until every member that is connected to a
   * quorum is ready. Members can therefore be started one by one: without a quorum, this method
   * does not wait.
   *
   * @throws IllegalArgumentException if the member's flags are invalid
   * @throws IllegalStateException if a member does not become ready within the start timeout, this
   *     one is not in the member list, the cluster is closed, or the thread is interrupted
   * @throws UncheckedIOException if the member fails to start
   */
  public void start() {
    launch();
    membership.awaitReady();
    requireNotTerminated();
  }

  /**
   * Stops this member gracefully: it transfers leadership if it is the leader, and closes its
   * store. Does nothing if it is not running.
   */
  public synchronized void stop() {
    Member member = getAndClearRunning();
    if (member != null) {
      relayNetwork.resume(index);
      member.close();
      relayNetwork.detach(index);
    }
  }

  /**
   * Simulates a crash, as close to SIGKILL as is possible within one JVM. All of the member's
   * connections are reset first, so it neither transfers leadership nor sends further responses.
   * Its store is not flushed, and the next start replays the Raft log. Does nothing if the member
   * is not running.
   *
   * <p>Unlike in a real crash, entries that are already queued for the Raft log may still be
   * written, although they were never acknowledged.
   */
  public synchronized void kill() {
    Member member = getAndClearRunning();
    if (member != null) {
      relayNetwork.detach(index);
      member.abort();
      relayNetwork.resume(index);
    }
  }

  private @Nullable Member getAndClearRunning() {
    Run run = running;
    membership.refresh();
    running = null;
    return run == null ? null : run.server();
  }

  /**
   * Stops this member gracefully if it is running, and starts it again. Equivalent to {@link #stop}
   * followed by {@link #start}, and fails in the same ways.
   */
  public void restart() {
    stop();
    start();
  }

  /**
   * Holds back all client and peer traffic to and from this member, to simulate SIGSTOP. Existing
   * connections stay open but silent, and new connections get no response. Unlike in a stopped
   * process, the member's threads and timers keep running.
   */
  public void pause() {
    relayNetwork.pause(index);
  }

  /** Undoes {@link #pause} and delivers the traffic that was held back. */
  public void resume() {
    relayNetwork.resume(index);
  }

  @Override
  public String toString() {
    return name;
  }
}
