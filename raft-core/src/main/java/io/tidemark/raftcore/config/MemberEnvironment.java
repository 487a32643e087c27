package io.tidemark.raftcore.config;

import java.util.function.LongSupplier;

/**
 * What a member takes from the process around it rather than from its configuration.
 *
 * @param leaseNanos the pace of the lease clock, as {@link System#nanoTime}: never goes back
 * @param routes where to dial peers
 */
public record MemberEnvironment(LongSupplier leaseNanos, PeerAddressMapper routes) {
  /** Those of a process of its own. */
  public static MemberEnvironment ofProcess() {
    return new MemberEnvironment(System::nanoTime, PeerAddressMapper.ofProperty());
  }
}
