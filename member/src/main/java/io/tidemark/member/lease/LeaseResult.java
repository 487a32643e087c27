package io.tidemark.member.lease;

import io.tidemark.api.errors.EtcdError;

/** The result of a keep-alive, or of a request for the remaining time of a lease. */
public sealed interface LeaseResult {
  /** Has one method per kind of result, so that callers must handle them all. */
  interface Visitor<R> {
    R ttl(Ttl ttl);

    R failed(Failed failed);
  }

  <R> R accept(Visitor<R> visitor);

  /**
   * The leader's response.
   *
   * @param millis the remaining time, which a renewal has reset to the granted TTL; 0 if the lease
   *     does not exist
   */
  record Ttl(long millis) implements LeaseResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.ttl(this);
    }
  }

  /** The request failed. The lease may or may not have been renewed. */
  record Failed(EtcdError error) implements LeaseResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.failed(this);
    }
  }
}
