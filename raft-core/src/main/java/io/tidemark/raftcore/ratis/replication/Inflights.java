package io.tidemark.raftcore.ratis.replication;

import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.ratis.metrics.Timekeeper;

/**
 * Tracks the AppendEntries requests that are in flight to one follower and limits how many may be
 * sent, like etcd-raft's {@code tracker.Inflights}. The follower responds in order.
 *
 * <p>Until the follower has acknowledged a request, and again after a rejection, only one request
 * is in flight, because the requests behind it would be rejected too. The window is bounded in
 * requests, entries and bytes; when it is full, entries wait in the log.
 *
 * <p>Guarded by the owning {@link ReplicationStream}.
 *
 * <p>See also etcd-raft's {@code MaxInflightMsgs}.
 */
final class Inflights {
  /**
   * A lower bound on the rate at which a follower receives and fsyncs entries, even with a cold
   * JVM.
   */
  static final long MIN_FOLLOWER_BYTES_PER_SECOND = 4 << 20;

  /** As in etcd. */
  static final int MAX_REQUESTS = 512;

  /** With one more request, the entries still fit into the queue of the follower's log worker. */
  static final int MAX_ENTRIES = 8000 - AppendEntriesRequestFactory.MAX_REQUEST_ENTRIES;

  /** An unacknowledged request; {@code timer} measures the time since it was sent. */
  record Request(long callId, long firstIndex, int entries, long bytes, Timekeeper.Context timer) {}

  private final Deque<Request> requests = new ArrayDeque<>();
  private int entries;
  private long bytes;
  private boolean pipelining;

  /**
   * No further request is sent while this many bytes are in flight. The request that crosses the
   * limit is still sent.
   */
  private final long maxBytes;

  Inflights(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  boolean isEmpty() {
    return requests.isEmpty();
  }

  /** Returns whether another request may be sent. */
  boolean hasCapacity() {
    return requests.size() < (pipelining ? MAX_REQUESTS : 1)
        && entries < MAX_ENTRIES
        && bytes < maxBytes;
  }

  void add(Request request) {
    requests.addLast(request);
    entries += request.entries();
    bytes += request.bytes();
  }

  /** Removes an acknowledged request. Ignores a request that an earlier rejection has discarded. */
  void onAck(long callId) {
    Request oldest = requests.peekFirst();
    if (oldest != null && oldest.callId() == callId) {
      requests.removeFirst();
      entries -= oldest.entries();
      bytes -= oldest.bytes();
      oldest.timer().stop();
      pipelining = true;
    }
  }

  /**
   * Discards all requests in flight after a rejection.
   *
   * @return the first index of the rejected request, or -1 if it carried no entries
   */
  long onReject(long callId) {
    Request oldest = requests.peekFirst();
    requests.clear();
    entries = 0;
    bytes = 0;
    pipelining = false;
    return oldest != null && oldest.callId() == callId ? oldest.firstIndex() : -1;
  }

  /** Returns the time to add to the response timeout, in milliseconds, for the bytes in flight. */
  long extraTimeoutMillis() {
    return bytes * 1000 / MIN_FOLLOWER_BYTES_PER_SECOND;
  }
}
