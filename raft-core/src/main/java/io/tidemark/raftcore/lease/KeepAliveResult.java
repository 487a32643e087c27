package io.tidemark.raftcore.lease;

import io.tidemark.api.errors.EtcdError;

/** What became of a request to renew a lease. */
public sealed interface KeepAliveResult {
  /** One method per kind. */
  interface Visitor<R> {
    R renewed(Renewed renewed);

    R failed(Failed failed);
  }

  /** Calls the method for this kind. */
  <R> R accept(Visitor<R> visitor);

  /**
   * The log holds the renewal.
   *
   * @param ttlSeconds the granted time to live, from a moment after the request came; 0 if there is
   *     no such lease
   */
  record Renewed(long ttlSeconds) implements KeepAliveResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.renewed(this);
    }
  }

  /** It isn't known to be renewed. */
  record Failed(EtcdError error) implements KeepAliveResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.failed(this);
    }
  }
}
