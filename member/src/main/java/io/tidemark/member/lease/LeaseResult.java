package io.tidemark.member.lease;

import io.tidemark.api.errors.EtcdError;

/** The result of a keep-alive, or of a request for the remaining time of a lease. */
public sealed interface LeaseResult {

  /**
   * The leader's response.
   *
   * @param millis the remaining time, which a renewal has reset to the granted TTL; 0 if the lease
   *     does not exist
   */
  record Ttl(long millis) implements LeaseResult {}

  /** The request failed. The lease may or may not have been renewed. */
  record Failed(EtcdError error) implements LeaseResult {}
}
