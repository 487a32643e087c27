package io.tidemark.member.config;

import io.tidemark.raftcore.config.PeerAddressMapper;
import java.util.function.LongSupplier;

/**
 * The dependencies that a member takes from its process and that tests can replace.
 *
 * @param leaseNanoClock the monotonic clock against which TTLs are measured, like {@link
 *     System#nanoTime}
 * @param addressMapper maps advertised peer addresses to the addresses to connect to
 */
public record MemberEnvironment(LongSupplier leaseNanoClock, PeerAddressMapper addressMapper) {}
