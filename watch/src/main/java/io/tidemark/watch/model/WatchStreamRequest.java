package io.tidemark.watch.model;

/** A request on a watch stream. The dispatcher handles the requests of a stream in order. */
public sealed interface WatchStreamRequest {
  void accept(Visitor visitor);

  /** A visitor with one method per request type. */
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

  /**
   * A create request that the transport has already rejected, queued so that create responses stay
   * in request order.
   */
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
