package io.tidemark.raftcore.readindex;

import io.tidemark.api.errors.EtcdError;

/** What became of a read barrier. */
public sealed interface ReadBarrierResult {
  /** One method per kind. */
  interface Visitor<R> {
    R passed(Passed passed);

    R failed(Failed failed);
  }

  /** Calls the method for this kind. */
  <R> R accept(Visitor<R> visitor);

  /** The store now shows everything that was committed when the barrier was asked for. */
  record Passed(long index) implements ReadBarrierResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.passed(this);
    }
  }

  /** No leader confirmed an index, or this member didn't catch up, in time. */
  record Failed(EtcdError error) implements ReadBarrierResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.failed(this);
    }
  }
}
