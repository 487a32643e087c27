package io.tidemark.standby;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs blocking code in simulated time. Only one thread runs at any moment, and the order follows
 * from the times at which they wake, so a seed repeats every step.
 */
final class SimulatedThreads implements AutoCloseable {
  /** Unwinds the thread of a process that has crashed. */
  static final class Crash extends Error {
    private static final long serialVersionUID = 1L;
  }

  final class Actor {
    private final Semaphore turn = new Semaphore(0);
    private BooleanSupplier wakesEarly = () -> false;
    private long wakeNanos = now;
    private boolean killed;

    void kill() {
      killed = true;
    }

    boolean isAlive() {
      return actors.contains(this);
    }

    private long due() {
      return killed || wakesEarly.getAsBoolean() ? now : wakeNanos;
    }
  }

  private final List<Actor> actors = new ArrayList<>();
  private final Semaphore schedulersTurn = new Semaphore(0);
  private Actor running = new Actor();
  private @Nullable Throwable failure;
  private long now;

  long nanos() {
    return now;
  }

  Actor current() {
    return running;
  }

  Actor start(Runnable body) {
    Actor actor = new Actor();
    actors.add(actor);
    Thread.ofVirtual()
        .start(() -> {
          try {
            awaitTurn(actor);
            body.run();
          } catch (Crash expected) {
            // The thread ends.
          } catch (RuntimeException | Error e) {
            failure = failure == null ? e : failure;
          } finally {
            actors.remove(actor);
            schedulersTurn.release();
          }
        });
    return actor;
  }

  void pause(Duration time) {
    var unused = await(() -> false, time);
  }

  boolean await(BooleanSupplier condition, Duration timeout) {
    Actor actor = running;
    actor.wakesEarly = condition;
    actor.wakeNanos = now + timeout.toNanos();
    schedulersTurn.release();
    awaitTurn(actor);
    return condition.getAsBoolean();
  }

  private static void awaitTurn(Actor actor) {
    actor.turn.acquireUninterruptibly();
    if (actor.killed) {
      throw new Crash();
    }
  }

  /** Runs all threads until this one ends, or until any fails. */
  void run(Runnable main) {
    Actor first = start(main);
    while (first.isAlive() && failure == null) {
      step();
    }
    if (failure != null) {
      throw new AssertionError(failure.getMessage(), failure);
    }
  }

  private void step() {
    running = Collections.min(actors, Comparator.comparingLong(Actor::due));
    now = Math.max(now, running.due());
    running.turn.release();
    schedulersTurn.acquireUninterruptibly();
  }

  @Override
  public void close() {
    while (!actors.isEmpty()) {
      actors.forEach(Actor::kill);
      step();
    }
  }
}
