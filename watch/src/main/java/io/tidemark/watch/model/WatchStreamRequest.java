package io.tidemark.watch.model;

/** What a stream's owner asked for, in the order of asking. */
public sealed interface WatchStreamRequest {
  void accept(Visitor visitor);

  /** One method per kind of request. */
  interface Visitor {
    void create(Create request);

    void reject(Reject request);

    void cancel(Cancel request);

    void progressAll(Progress request);
  }

  record Create(WatchSpec spec) implements WatchStreamRequest {
    @Override
    public void accept(Visitor visitor) {
      visitor.create(this);
    }
  }

  /** A create request that was refused elsewhere; its answer keeps its place. */
  record Reject(String reason) implements WatchStreamRequest {
    @Override
    public void accept(Visitor visitor) {
      visitor.reject(this);
    }
  }

  record Cancel(long watchId) implements WatchStreamRequest {
    @Override
    public void accept(Visitor visitor) {
      visitor.cancel(this);
    }
  }

  record Progress() implements WatchStreamRequest {
    @Override
    public void accept(Visitor visitor) {
      visitor.progressAll(this);
    }
  }
}
