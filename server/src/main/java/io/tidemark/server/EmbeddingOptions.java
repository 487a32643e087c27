package io.tidemark.server;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.member.FatalErrorHandler;
import io.tidemark.member.config.MemberEnvironment;
import io.tidemark.raftcore.config.PeerAddressMapper;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hooks that an embedding application supplies to a member, in addition to its configuration.
 * Immutable.
 *
 * @param fatalErrorHandler called once when the member hits a fatal error or is removed from the
 *     cluster; the application must then close the member
 * @param leaseClock monotonic time source for lease expiry, in nanoseconds, like {@link
 *     System#nanoTime}
 * @param peerRoutes maps the address in a peer URL to the address to dial; must not block
 */
public record EmbeddingOptions(
    FatalErrorHandler fatalErrorHandler,
    LongSupplier leaseClock,
    UnaryOperator<HostPort> peerRoutes) {
  private static final Logger LOG = LoggerFactory.getLogger(EmbeddingOptions.class);

  /**
   * Returns options that use the system clock, dial the configured peer addresses and log fatal
   * errors.
   */
  public static EmbeddingOptions defaults() {
    PeerAddressMapper routes = PeerAddressMapper.ofProcess();
    return new EmbeddingOptions(
        (member, what, cause) -> LOG.error("member {} failed: {}", member, what, cause),
        System::nanoTime,
        routes::map);
  }

  /** Returns a copy with the given fatal error handler. */
  public EmbeddingOptions withFatalErrorHandler(FatalErrorHandler handler) {
    return new EmbeddingOptions(handler, leaseClock, peerRoutes);
  }

  /** Returns a copy with the given time source for lease expiry. */
  public EmbeddingOptions withLeaseClock(LongSupplier nanos) {
    return new EmbeddingOptions(fatalErrorHandler, nanos, peerRoutes);
  }

  /** Returns a copy with the given mapping of peer addresses. */
  public EmbeddingOptions withPeerRoutes(UnaryOperator<HostPort> routes) {
    return new EmbeddingOptions(fatalErrorHandler, leaseClock, routes);
  }

  MemberEnvironment environment() {
    return new MemberEnvironment(leaseClock, peerRoutes::apply);
  }
}
