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
  static final long BYTES_PER_SECOND = 4 << 20;

  static final int REQUESTS_MAX = 8;

  /** The request that passes it is the last one. */
  static final long BYTES_MAX = 8 << 20;

  /** One of them; {@code time} runs from its sending. */
  record Request(long callId, long firstIndex, long bytes, Timekeeper.Context time) {}

  private final Deque<Request> requests = new ArrayDeque<>();
  private long bytes;
  private boolean inStep;

  boolean isEmpty() {
    return requests.isEmpty();
  }

  boolean hasRoom() {
    return requests.size() < (inStep ? REQUESTS_MAX : 1) && bytes < BYTES_MAX;
  }

  void sent(Request request) {
    requests.addLast(request);
    bytes += request.bytes();
  }

  /** The follower has the entries of that request. Nothing changes if it was given up before. */
  void taken(long callId) {
    Request oldest = requests.peekFirst();
    if (oldest != null && oldest.callId() == callId) {
      requests.removeFirst();
      bytes -= oldest.bytes();
      oldest.time().stop();
      inStep = true;
    }
  }

  /** Gives all up; returns the first index of the refused request, or -1 if it had no entries. */
  long refused(long callId) {
    Request oldest = requests.peekFirst();
    requests.clear();
    bytes = 0;
    inStep = false;
    return oldest != null && oldest.callId() == callId ? oldest.firstIndex() : -1;
  }

  /** How much longer than others this follower may be silent: it has entries to take in. */
  long patienceMillis() {
    return bytes * 1000 / BYTES_PER_SECOND;
  }
}
