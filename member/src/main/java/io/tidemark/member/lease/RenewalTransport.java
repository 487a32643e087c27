package io.tidemark.member.lease;

import java.util.concurrent.CompletableFuture;

/** Sends lease renewals to the leader's {@link Lessor}, in process or by peer RPC. */
@FunctionalInterface
public interface RenewalTransport {
  /**
   * Sends one renewal request, without retrying.
   *
   * @return a future with the granted TTL of each lease, or 0 for an unknown lease; fails if the
   *     outcome is unknown, in which case retrying is safe
   */
  CompletableFuture<long[]> renew(long[] ids);
}
