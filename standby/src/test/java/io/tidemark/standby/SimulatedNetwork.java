package io.tidemark.standby;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Random;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Carries the calls of a standby to its source and to its own log, and injects their faults. */
final class SimulatedNetwork {
  enum Fault {
    /** The member dies after its request has left. */
    CRASH,
    LOST_REQUEST,
    LOST_REPLY,
    /** The call times out, and takes effect seconds later. */
    LATE_REQUEST,
    SOURCE_PARTITION,
    /** The standby loses its majority. Its proposals commit when that returns. */
    LOST_MAJORITY
  }

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(3);

  private final SimulatedThreads threads;
  private final Random random;
  private long sourceReturnsNanos;
  private long majorityReturnsNanos;

  /** Decides the fault of each call; null for none. */
  Supplier<@Nullable Fault> faults = () -> null;

  Runnable crashMember = () -> {};

  SimulatedNetwork(SimulatedThreads threads, Random random) {
    this.threads = threads;
    this.random = random;
  }

  Duration upTo(int millis) {
    return Duration.ofMillis(1 + random.nextInt(millis));
  }

  boolean reachesSource() {
    return threads.nanos() >= sourceReturnsNanos;
  }

  void loseSource(Duration time) {
    sourceReturnsNanos = Math.max(sourceReturnsNanos, threads.nanos() + time.toNanos());
  }

  <T> T callSource(Supplier<T> request) {
    return call(request, true, faults.get());
  }

  <T> T callLog(Supplier<T> request) {
    return callLog(request, faults.get());
  }

  /** Like {@link #callLog}, with a given fault or none. */
  <T> T callLog(Supplier<T> request, @Nullable Fault fault) {
    return call(request, false, fault);
  }

  private <T> T call(Supplier<T> request, boolean toSource, @Nullable Fault fault) {
    threads.pause(upTo(10));
    if (fault == Fault.SOURCE_PARTITION) {
      loseSource(upTo(6000));
    } else if (fault == Fault.LOST_MAJORITY) {
      majorityReturnsNanos = threads.nanos() + upTo(15_000).toNanos();
    }
    boolean isCutOff = toSource ? !reachesSource() : threads.nanos() < majorityReturnsNanos;
    if (fault == Fault.LOST_REQUEST || (toSource && isCutOff)) {
      throw timeOut();
    }
    if (isCutOff
        || fault == Fault.LATE_REQUEST
        || fault == Fault.LOST_REPLY
        || fault == Fault.CRASH) {
      deliver(
          request,
          isCutOff
              ? Duration.ofNanos(majorityReturnsNanos - threads.nanos())
              : fault == Fault.LATE_REQUEST ? CALL_TIMEOUT.plus(upTo(8000)) : Duration.ZERO);
      if (fault == Fault.CRASH) {
        crashMember.run();
      }
      throw timeOut();
    }
    T response = request.get();
    threads.pause(upTo(10));
    return response;
  }

  private void deliver(Supplier<?> request, Duration delay) {
    threads.start(() -> {
      threads.pause(delay);
      try {
        var unused = request.get();
      } catch (StatusRuntimeException rejected) {
        // No caller waits for it.
      }
    });
  }

  private StatusRuntimeException timeOut() {
    threads.pause(CALL_TIMEOUT);
    return Status.DEADLINE_EXCEEDED.asRuntimeException();
  }
}
