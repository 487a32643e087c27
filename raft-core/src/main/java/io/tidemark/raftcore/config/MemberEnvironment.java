package io.tidemark.raftcore.config;

import java.util.function.LongSupplier;

/**
 * What a member takes from the process around it rather than from its configuration.
 *
 * @param leaseNanoClock the pace of the lease clock, as {@link System#nanoTime}: never goes back
 * @param addressMapper where to dial peers
 */
public record MemberEnvironment(LongSupplier leaseNanoClock, PeerAddressMapper addressMapper) {
  /** Those of a process of its own. */
  public static MemberEnvironment ofProcess() {
    return new MemberEnvironment(System::nanoTime, PeerAddressMapper.fromSystemProperty());
  }
}
