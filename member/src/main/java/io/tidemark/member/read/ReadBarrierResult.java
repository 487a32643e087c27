package io.tidemark.member.read;

import io.tidemark.api.errors.EtcdError;

/** The outcome of waiting until the local store can serve a linearizable read. */
public sealed interface ReadBarrierResult {
  /** Has one method per kind of result, so that callers must handle them all. */
  interface Visitor<R> {
    R passed(Passed passed);

    R failed(Failed failed);
  }

  <R> R accept(Visitor<R> visitor);

  /** The local store now reflects every entry that was committed when the barrier was requested. */
  record Passed(long index) implements ReadBarrierResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.passed(this);
    }
  }

  /** No read index was obtained and applied before the timeout, or the member has stopped. */
  record Failed(EtcdError error) implements ReadBarrierResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.failed(this);
    }
  }
}
