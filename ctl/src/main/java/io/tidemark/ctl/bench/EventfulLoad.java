package io.tidemark.ctl.bench;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Carries out {@link Load.Eventful}. Thread: the one that runs the load, and one for the event. */
final class EventfulLoad {
  static final String EVENT_SECONDS = "event_seconds";

  private static final Duration LONGEST = Duration.ofMinutes(30);

  private final Conditions given;
  private final CountDownLatch open = new CountDownLatch(1);

  EventfulLoad(Conditions given) {
    this.given = given;
  }

  LoadReport run(Load.Eventful load) throws InterruptedException {
    try (Connections connections = new Connections(given.target())) {
      PutsBeside puts = PutsBeside.begun(connections, given.telling(opening()), load.rate());
      Measurement during = puts.during(Duration.ZERO, LONGEST);
      FutureTask<Double> event =
          new FutureTask<>(() -> secondsOf(load.event(), connections, during));
      new Thread(event, "tidemark-bench-event").start();
      during.run();
      LoadReport report = puts.finish(load.name(), during);
      return report.withNote(EVENT_SECONDS, JsonText.rounded(event.get(), 3));
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
      throw new LoadFailure(load.name() + ": " + cause.getMessage(), e);
    }
  }

  /** The window, which lets the event begin. */
  private Window opening() {
    return new Window() {
      @Override
      public void opened() {
        given.window().opened();
        open.countDown();
      }

      @Override
      public void closed() {
        given.window().closed();
      }
    };
  }

  /** Ends the measurement when the event is over, but not before its time. */
  private double secondsOf(ClusterEvent event, Connections connections, Measurement during)
      throws InterruptedException {
    open.await();
    long begun = System.nanoTime();
    long left = 0;
    try {
      event.happen();
      long took = System.nanoTime() - begun;
      left = Math.max(0, given.phases().measured().toNanos() - took);
      return took / 1e9;
    } finally {
      connections.later(during::abort, left);
    }
  }
}
