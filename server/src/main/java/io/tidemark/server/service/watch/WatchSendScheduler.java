package io.tidemark.server.service.watch;

import io.tidemark.common.flow.FairQueue;
import io.tidemark.server.rpc.CallAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Schedules the watch calls of one event loop that have responses to send. In each iteration of the
 * loop, a bounded number of calls write their responses, and then each of their connections is
 * flushed once. Calls are served in the order of a {@link FairQueue}, charged by bytes.
 *
 * <p>Confined to the event loop.
 */
final class WatchSendScheduler {
  /** The bytes that one iteration may write. */
  static final long MAX_BYTES_PER_RUN = 1 << 20;

  /** The calls that one iteration may serve. Each may take a system call. */
  static final int MAX_CALLS_PER_RUN = 128;

  /** The bytes that a call is charged for a turn, besides those that it writes. */
  private static final long TURN_COST = 1024;

  private final ScheduledExecutorService eventLoop;
  private final WatchResponseEncoder encoder;
  private final FairQueue<WatchCall> readyCalls = new FairQueue<>();
  private final List<WatchCall> served = new ArrayList<>();
  private final Runnable run = this::run;
  private boolean runScheduled;

  WatchSendScheduler(ScheduledExecutorService eventLoop, WatchResponseEncoder encoder) {
    this.eventLoop = eventLoop;
    this.encoder = encoder;
  }

  /** Returns the encoder that the calls of this event loop share. */
  WatchResponseEncoder encoder() {
    return encoder;
  }

  /** Queues a call, which must not be queued already. */
  void enqueue(WatchCall call) {
    readyCalls.add(call.flow(), call, TURN_COST);
    if (!runScheduled) {
      runScheduled = true;
      CallAttributes.execute(eventLoop, run);
    }
  }

  private void run() {
    long sent = 0;
    while (readyCalls.size() > 0 && sent < MAX_BYTES_PER_RUN && served.size() < MAX_CALLS_PER_RUN) {
      WatchCall call = Objects.requireNonNull(readyCalls.poll());
      long bytes = call.runSend();
      readyCalls.charge(call.flow(), bytes);
      sent += bytes;
      served.add(call);
    }
    served.forEach(WatchCall::flush);
    served.clear();
    runScheduled = readyCalls.size() > 0;
    if (runScheduled) {
      CallAttributes.executeInNextIteration(eventLoop, run);
    }
  }
}
