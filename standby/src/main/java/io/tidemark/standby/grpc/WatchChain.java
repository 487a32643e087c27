package io.tidemark.standby.grpc;

import io.tidemark.api.etcdserverpb.WatchResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * The events of the source in their order, normally from one watch.
 *
 * <p>Every 100 ms, etcd reads all revisions that its slowest watcher lacks, and sends each such
 * watcher only a thousand of them. Under a heavy load, a watcher that has once fallen behind thus
 * never catches up, and slows etcd down ever more. A backlog is therefore divided among several
 * watches, which etcd serves with the same read. Not thread-safe.
 */
final class WatchChain implements AutoCloseable {
  private static final int REVISIONS_PER_RESPONSE = 1000;
  private static final int MAX_FEEDS = 16;

  private final WatchFeed.Options options;

  /** All but the last have an end. */
  private final Deque<WatchFeed> feeds = new ArrayDeque<>();

  private long sourceRevision;

  WatchChain(WatchFeed.Options options, long startRevision) {
    this.options = options;
    feeds.add(WatchFeed.open(options, startRevision, startRevision));
  }

  /** Returns the next responses, or none after the timeout. Throws if a stream has failed. */
  List<WatchResponse> take(Duration timeout) throws InterruptedException {
    while (feeds.getFirst().isExhausted()) {
      feeds.removeFirst().close();
    }
    List<WatchResponse> responses = feeds.getFirst().take(timeout);
    for (WatchResponse response : responses) {
      sourceRevision = Math.max(sourceRevision, response.getHeader().getRevision());
    }
    while (feeds.size() < MAX_FEEDS
        && feeds.getLast().covered(REVISIONS_PER_RESPONSE) + REVISIONS_PER_RESPONSE
            < sourceRevision) {
      // Like the first watch, this one starts with a revision that it does not need.
      long last = feeds.getLast().end(REVISIONS_PER_RESPONSE);
      feeds.add(WatchFeed.open(options, last, last + 1));
    }
    return responses;
  }

  @Override
  public void close() {
    feeds.forEach(WatchFeed::close);
  }
}
