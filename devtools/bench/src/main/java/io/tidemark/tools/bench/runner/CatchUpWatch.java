package io.tidemark.tools.bench.runner;

import io.tidemark.tools.bench.client.ResponseScanner;
import io.tidemark.tools.bench.report.LatencyRecorder;
import java.io.IOException;
import java.util.concurrent.atomic.LongAdder;

/** A watch that counts events and is complete when it receives the put with {@link #END_MARKER}. */
final class CatchUpWatch extends CountingWatch {
  /**
   * Stored in place of the timestamp in a put's value, to mark the last event that the watch must
   * receive.
   */
  static final long END_MARKER = -1;

  private final LongAdder events = new LongAdder();

  CatchUpWatch(LatencyRecorder recorder) {
    super(1, recorder);
  }

  /** Returns the number of events received. */
  long events() {
    return events.sum();
  }

  @Override
  void onResponse(byte[] message) throws IOException {
    EventCounter counter = new EventCounter();
    ResponseScanner.WatchFlags flags = ResponseScanner.scanWatchResponse(message, counter);
    recordFlags(flags.created(), flags.canceled());
    events.add(counter.events);
    recordMatches(counter.endMarkers);
  }

  /** Counts the events of one response. */
  private static final class EventCounter implements ResponseScanner.EventListener {
    private int events;
    private int endMarkers;

    @Override
    public void onEvent(long timestamp) {
      events++;
      endMarkers += timestamp == END_MARKER ? 1 : 0;
    }
  }
}
