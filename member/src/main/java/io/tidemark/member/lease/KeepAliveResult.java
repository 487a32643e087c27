package io.tidemark.member.lease;

import io.tidemark.api.errors.EtcdError;

/** The result of a lease keep-alive. */
public sealed interface KeepAliveResult {
  /** Has one method per kind of result, so that callers must handle them all. */
  interface Visitor<R> {
    R renewed(Renewed renewed);

    R failed(Failed failed);
  }

  <R> R accept(Visitor<R> visitor);

  /**
   * The renewal is committed to the log.
   *
   * @param ttlSeconds the granted TTL, counted from a time after the request arrived; 0 if the
   *     lease does not exist
   */
  record Renewed(long ttlSeconds) implements KeepAliveResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.renewed(this);
    }
  }

  /** The keep-alive failed. The lease may or may not have been renewed. */
  record Failed(EtcdError error) implements KeepAliveResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.failed(this);
    }
  }
}
