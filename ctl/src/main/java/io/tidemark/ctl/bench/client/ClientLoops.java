package io.tidemark.ctl.bench.client;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.ctl.bench.report.LatencyRecorder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Callers that do one operation after the other: the next when the one before has ended, or when it
 * is due if there is a rate. Each call is attempted once; a failed operation is counted and the
 * caller goes on with a new one a little later.
 *
 * <p>At a rate an operation's time counts from when it was due, also if its caller was still busy
 * then: a server that stalls would else be asked less meanwhile, and look better than it is.
 *
 * <p>Thread: {@link #start} and {@link #stop} from the thread that runs the load; callers live on
 * the event loops.
 */
public final class ClientLoops {
  public static final long PAUSE_AFTER_ERROR_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Who waits for its turn looks this often whether all is over. */
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final BenchChannelPool connections;
  private final LatencyRecorder tally;

  /** From one operation of a caller to its next; 0 for as soon as there is an answer. */
  private final double intervalNanos;

  private final List<ClientLoop> callers = new ArrayList<>();
  private final CountDownLatch running;
  private volatile boolean stopped;

  /**
   * Callers that haven't begun yet, one for each operation.
   *
   * @param rate operations a second of all together; 0 for as many as get answers
   */
  public ClientLoops(
      BenchChannelPool connections,
      LatencyRecorder tally,
      List<BenchOperation> operations,
      int rate) {
    this.connections = connections;
    this.tally = tally;
    this.intervalNanos = rate == 0 ? 0 : 1e9 * operations.size() / rate;
    this.running = new CountDownLatch(operations.size());
    for (BenchOperation operation : operations) {
      callers.add(new ClientLoop(callers.size(), operation));
    }
  }

  public void start() {
    long now = System.nanoTime();
    for (ClientLoop caller : callers) {
      caller.first = now + (long) (intervalNanos * caller.number / callers.size());
      caller.begin();
    }
  }

  /** Lets every caller end its operation; returns how many had not after {@code graceNanos}. */
  public long stop(long graceNanos) throws InterruptedException {
    stopped = true;
    return running.await(graceNanos, TimeUnit.NANOSECONDS) ? 0 : running.getCount();
  }

  public static String textOf(Status status) {
    String description = status.getDescription();
    Throwable cause = status.getCause();
    return status.getCode()
        + (description == null ? "" : ": " + description)
        + (cause == null || cause.getMessage() == null ? "" : " (" + cause.getMessage() + ")");
  }

  /** One closed loop; also the listener of its only call. Fields belong to that call's thread. */
  private final class ClientLoop extends ClientCall.Listener<byte[]> {
    private final int number;
    private final BenchOperation operation;
    private long first;
    private int turn;
    private long begun;
    private byte @Nullable [] answer;

    ClientLoop(int number, BenchOperation operation) {
      this.number = number;
      this.operation = operation;
    }

    void begin() {
      if (stopped) {
        running.countDown();
        return;
      }
      long now = System.nanoTime();
      long due = intervalNanos == 0 ? now : first + (long) (intervalNanos * turn);
      if (due - now > 0) {
        connections.later(this::begin, Math.min(due - now, LOOK_NANOS));
        return;
      }
      begun = due;
      turn++;
      send(operation.first());
    }

    private void send(BenchOperation.UnaryCall step) {
      answer = null;
      step.send(connections.channel(number, turn), this);
    }

    @Override
    public void onMessage(byte[] message) {
      answer = message;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!status.isOk() || answer == null) {
        tally.failed(textOf(status));
        retire();
        return;
      }
      BenchOperation.UnaryCall next = operation.after(answer);
      if (next != null) {
        send(next);
        return;
      }
      tally.done(System.nanoTime() - begun);
      begin();
    }

    private void retire() {
      if (stopped) {
        running.countDown();
        return;
      }
      connections.later(this::begin, PAUSE_AFTER_ERROR_NANOS);
    }
  }
}
