package io.tidemark.testkit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.server.EmbeddingOptions;
import io.tidemark.server.Member;
import io.tidemark.testkit.network.RelayNetwork;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One member of a {@link TidemarkCluster}, running or stopped. Its endpoints stay the same across
 * restarts.
 *
 * <p>Thread-safe. Methods that start or stop the member block until they are done.
 */
public final class TidemarkMember {
  private final int index;
  private final String name;
  private final String scheme;
  private final Path directory;
  private final List<String> flags;
  private final RelayNetwork relayNetwork;
  private final AdjustableLeaseClock leaseClock;

  @GuardedBy("this")
  private @Nullable Member running;

  TidemarkMember(
      int index,
      MemberLaunchSpec spec,
      RelayNetwork relayNetwork,
      AdjustableLeaseClock leaseClock) {
    this.index = index;
    this.name = spec.name();
    this.scheme = spec.scheme();
    this.directory = spec.directory();
    this.flags = spec.flags();
    this.relayNetwork = relayNetwork;
    this.leaseClock = leaseClock;
  }

  /** Returns this member's zero-based position in {@link TidemarkCluster#members}. */
  public int index() {
    return index;
  }

  /** Returns the name of this member in the member list: {@code <prefix>-<index>}. */
  public String name() {
    return name;
  }

  /** Returns the URL to which clients connect. It is an {@code https} URL if TLS is enabled. */
  public URI clientEndpoint() {
    return URI.create(scheme + "://" + formatAddress(relayNetwork.clientAddress(index)));
  }

  /** Returns this member's advertised peer URL, as it appears in the member list. */
  public URI peerEndpoint() {
    return URI.create("http://" + formatAddress(relayNetwork.peerAddresses().get(index)));
  }

  static String formatAddress(io.tidemark.clusterconfig.types.HostPort address) {
    return address.host() + ":" + address.port();
  }

  /** Returns this member's {@code --data-dir}. */
  public Path dataDirectory() {
    return directory;
  }

  /** Returns whether it has been started and not stopped or killed since, even if it is paused. */
  public synchronized boolean isRunning() {
    return running != null;
  }

  /**
   * Returns whether this member is running and considers itself the leader. Shortly after an
   * election, two members may do so.
   */
  public synchronized boolean isLeader() {
    return running != null && running.isLeader();
  }

  /** Returns this member's current Raft term, or 0 if it is stopped. */
  synchronized long term() {
    return running == null ? 0 : running.term();
  }

  /**
   * Returns this member's ID, as it appears in member lists and response headers.
   *
   * @throws IllegalStateException if the member is not running
   */
  public synchronized long id() {
    return requireRunning().id();
  }

  /**
   * Returns the underlying server, for operations that this class does not offer.
   *
   * @return the running server; each restart creates a new instance
   * @throws IllegalStateException if the member is not running
   */
  public synchronized Member server() {
    return requireRunning();
  }

  private synchronized Member requireRunning() {
    if (running == null) {
      throw new IllegalStateException(name + " is not running");
    }
    return running;
  }

  /** Starts the member without waiting for it to become ready. Does nothing if it is running. */
  synchronized void launch() {
    if (running != null) {
      return;
    }
    EmbeddingOptions embeddingOptions =
        EmbeddingOptions.defaults()
            .withLeaseClock(leaseClock::nanos)
            .withPeerRoutes(address -> relayNetwork.route(index, address));
    try {
      Member member = Member.start(config(), embeddingOptions);
      running = member;
      relayNetwork.attach(index, member.clientPorts().get(0), member.peerPort());
    } catch (IOException e) {
      throw new UncheckedIOException(name + " failed to start", e);
    }
  }

  private MemberConfig config() {
    ConfigResult result = MemberConfigReader.read(flags.toArray(String[]::new), Map.of());
    if (result instanceof ConfigResult.Valid valid) {
      return valid.config();
    }
    throw new IllegalArgumentException("invalid flags for " + name + ": " + result);
  }

  /** Waits until the member is ready to serve clients. */
  void awaitReady(Duration timeout) {
    Member member = requireRunning();
    try {
      member.ready().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException | CancellationException e) {
      throw new IllegalStateException(name + " did not become ready", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for " + name, e);
    }
  }

  /**
   * Starts this member unless it is running, and waits up to one minute for it to become ready,
   * which requires a quorum.
   *
   * @throws IllegalArgumentException if the member's flags are invalid
   * @throws IllegalStateException if the member does not become ready in time, or the thread is
   *     interrupted
   * @throws UncheckedIOException if the member fails to start
   */
  public void start() {
    launch();
    awaitReady(Duration.ofMinutes(1));
  }

  /**
   * Stops this member gracefully: it transfers leadership if it is the leader, and closes its
   * store. Does nothing if it is not running.
   */
  public void stop() {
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
  public void kill() {
    Member member = getAndClearRunning();
    if (member != null) {
      relayNetwork.detach(index);
      member.abort();
      relayNetwork.resume(index);
    }
  }

  private synchronized @Nullable Member getAndClearRunning() {
    Member member = running;
    running = null;
    return member;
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
