package io.tidemark.raftcore.ratis.replication;

import java.util.ArrayDeque;
import java.util.Deque;
import org.apache.ratis.metrics.Timekeeper;

/**
 * The requests with entries that a follower has been sent and not answered yet, and whether another
 * may follow. They are answered in order.
 *
 * <p>Until the follower has taken one, and again after it refused one, only one is under way: those
 * behind it would be refused, too. Bound: requests and bytes; policy: entries wait in the log.
 * Guarded by the {@link ReplicationStream}.
 */
final class Inflights {
  /** What even a cold follower on a busy machine takes in, writes down and answers in a second. */
  static final long MIN_FOLLOWER_BYTES_PER_SECOND = 4 << 20;

  static final int MAX_REQUESTS = 8;

  /** The request that passes it is the last one. */
  static final long MAX_BYTES = 8 << 20;

  /** One of them; {@code timer} runs from its sending. */
  record Request(long callId, long firstIndex, long bytes, Timekeeper.Context timer) {}

  private final Deque<Request> requests = new ArrayDeque<>();
  private long bytes;
  private boolean pipelining;

  boolean isEmpty() {
    return requests.isEmpty();
  }

  boolean hasCapacity() {
    return requests.size() < (pipelining ? MAX_REQUESTS : 1) && bytes < MAX_BYTES;
  }

  void add(Request request) {
    requests.addLast(request);
    bytes += request.bytes();
  }

  /** The follower has the entries of that request. Nothing changes if it was given up before. */
  void onAck(long callId) {
    Request oldest = requests.peekFirst();
    if (oldest != null && oldest.callId() == callId) {
      requests.removeFirst();
      bytes -= oldest.bytes();
      oldest.timer().stop();
      pipelining = true;
    }
  }

  /** Gives all up; returns the first index of the refused request, or -1 if it had no entries. */
  long onReject(long callId) {
    Request oldest = requests.peekFirst();
    requests.clear();
    bytes = 0;
    pipelining = false;
    return oldest != null && oldest.callId() == callId ? oldest.firstIndex() : -1;
  }

  /** How much longer than others this follower may be silent: it has entries to take in. */
  long extraTimeoutMillis() {
    return bytes * 1000 / MIN_FOLLOWER_BYTES_PER_SECOND;
  }
}
