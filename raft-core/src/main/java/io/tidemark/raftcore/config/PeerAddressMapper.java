package io.tidemark.raftcore.config;

import io.tidemark.clusterconfig.types.HostPort;
import java.util.ServiceLoader;

/**
 * Maps the address in a peer URL to the address that a member actually connects to. Tests use it to
 * put proxies between members. Each member has its own mapper, so the two directions of a link can
 * be routed separately. Called on any thread; must not block.
 */
@FunctionalInterface
public interface PeerAddressMapper {
  /** Returns the address to connect to for an advertised peer address. */
  HostPort map(HostPort advertised);

  /**
   * Returns a mapper that changes nothing, unless a test has added one to the class path for {@link
   * ServiceLoader}. No shipped jar contains one.
   */
  static PeerAddressMapper ofProcess() {
    return ServiceLoader.load(PeerAddressMapper.class, PeerAddressMapper.class.getClassLoader())
        .findFirst()
        .orElse(advertised -> advertised);
  }
}
