package io.tidemark.server;

import io.tidemark.clusterconfig.types.HostPort;
import io.tidemark.raftcore.FatalErrorHandler;
import io.tidemark.raftcore.config.MemberEnvironment;
import io.tidemark.raftcore.config.PeerAddressMapper;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a member is lent by the JVM that it runs in, beside its configuration. Immutable.
 *
 * @param fatalErrorHandler told once when the member can't go on, or was removed; it must then be
 *     closed
 * @param leaseClock the pace of the lease clock, as {@link System#nanoTime}: never goes back
 * @param peerRoutes where to dial when a peer URL has that address; must not block
 */
public record EmbeddingOptions(
    FatalErrorHandler fatalErrorHandler,
    LongSupplier leaseClock,
    UnaryOperator<HostPort> peerRoutes) {
  private static final Logger LOG = LoggerFactory.getLogger(EmbeddingOptions.class);

  /** Real time, real addresses, and faults in the log. */
  public static EmbeddingOptions defaults() {
    PeerAddressMapper routes = PeerAddressMapper.fromSystemProperty();
    return new EmbeddingOptions(
        (member, what, cause) -> LOG.error("member {} can't go on: {}", member, what, cause),
        System::nanoTime,
        routes::map);
  }

  /** The same with somebody else to tell of faults. */
  public EmbeddingOptions withFatalErrorHandler(FatalErrorHandler handler) {
    return new EmbeddingOptions(handler, leaseClock, peerRoutes);
  }

  /** The same with another pace of the lease clock. */
  public EmbeddingOptions withLeaseClock(LongSupplier nanos) {
    return new EmbeddingOptions(fatalErrorHandler, nanos, peerRoutes);
  }

  /** The same with other ways to the peers. */
  public EmbeddingOptions withPeerRoutes(UnaryOperator<HostPort> routes) {
    return new EmbeddingOptions(fatalErrorHandler, leaseClock, routes);
  }

  MemberEnvironment environment() {
    return new MemberEnvironment(leaseClock, peerRoutes::apply);
  }
}
