package io.tidemark.ctl.bench;

import java.time.Duration;
import java.util.List;

/**
 * Puts at a rate while something else goes on, measured before it too, so that the report tells
 * what they feel of it. Thread: the one that runs the load.
 */
final class PutsBeside {
  private static final String BEFORE = "put_latency_ms_before";
  private static final int WRITERS = 256;

  private final Conditions given;
  private final Tally puts = new Tally();
  private final PacedPuts paced;
  private final Latency before;

  private PutsBeside(Connections connections, Conditions given, int rate)
      throws InterruptedException {
    this.given = given;
    this.paced = new PacedPuts(connections, given.keys(), WRITERS, rate, puts);
    paced.start();
    new Measurement(given.phases(), Window.ignored(), List.of(puts)).run();
    this.before = puts.latency();
  }

  /**
   * Begins to put and measures how long that takes with nothing beside it. The window is told of
   * what is measured later.
   */
  static PutsBeside begun(Connections connections, Conditions given, int rate)
      throws InterruptedException {
    return new PutsBeside(connections, given, rate);
  }

  /** Counts the puts, and failures of what goes on beside them. */
  Tally tally() {
    return puts;
  }

  /** A measurement beside something else that isn't run yet. */
  Measurement during(Duration warmup, Duration measured) {
    return new Measurement(
        new Phases(warmup, measured, given.phases().grace()), given.window(), List.of(puts));
  }

  /**
   * Puts no more, and tells what that measurement gave. The latency includes the puts that it left
   * waiting: those of a server that holds them up until all is over are its slowest.
   */
  LoadReport finish(String name, Measurement during) throws InterruptedException {
    LoadReport window = LoadReport.of(name, during, puts);
    long unfinished = paced.stop(given.phases().grace().toNanos());
    Latency all = puts.latencyWithUnsampled();
    LoadReport report =
        window
            .withLatency(all)
            .withNote(BEFORE, before.toJson())
            .withNote(LoadReport.P99_RATIO, JsonText.rounded(all.p99() / before.p99(), 2));
    return unfinished == 0 ? report : report.withNote(LoadRun.UNFINISHED, unfinished);
  }
}
