package io.tidemark.ctl.bench.runner;

import io.tidemark.ctl.bench.client.ResponseScanner;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import java.io.IOException;
import java.util.concurrent.atomic.LongAdder;

/** Reads history up to the put that bears the mark, and counts the events on the way. */
final class CatchUpWatch extends CountingWatch {
  /** The stamp of the put that ends the history. */
  static final long MARK = -1;

  private final LongAdder events = new LongAdder();

  CatchUpWatch(LatencyRecorder tally) {
    super(1, tally);
  }

  /** Events that have arrived. */
  long events() {
    return events.sum();
  }

  @Override
  void answer(byte[] message) throws IOException {
    EventCounter sights = new EventCounter();
    ResponseScanner.WatchFlags note = ResponseScanner.watch(message, sights);
    state(note.created(), note.canceled());
    events.add(sights.events);
    saw(sights.marks);
  }

  /** Of one answer. */
  private static final class EventCounter implements ResponseScanner.EventListener {
    private int events;
    private int marks;

    @Override
    public void event(long stamp) {
      events++;
      marks += stamp == MARK ? 1 : 0;
    }
  }
}
