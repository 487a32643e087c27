package io.tidemark.watch.model;

/** What a stream's owner asked for, in the order of asking. */
public sealed interface WatchStreamRequest {
  void on(Visitor cases);

  /** One method per kind of request. */
  interface Visitor {
    void create(Create request);

    void reject(Reject request);

    void cancel(Cancel request);

    void progress(Progress request);
  }

  record Create(WatchSpec spec) implements WatchStreamRequest {
    @Override
    public void on(Visitor cases) {
      cases.create(this);
    }
  }

  /** A create request that was refused elsewhere; its answer keeps its place. */
  record Reject(String reason) implements WatchStreamRequest {
    @Override
    public void on(Visitor cases) {
      cases.reject(this);
    }
  }

  record Cancel(long watchId) implements WatchStreamRequest {
    @Override
    public void on(Visitor cases) {
      cases.cancel(this);
    }
  }

  record Progress() implements WatchStreamRequest {
    @Override
    public void on(Visitor cases) {
      cases.progress(this);
    }
  }
}
