package io.tidemark.tools.bench.client;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.tools.bench.report.LatencyRecorder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Drives benchmark clients that each run one operation at a time, either in a closed loop or on a
 * fixed-rate schedule. RPCs are not retried: a failed operation is counted, and the client starts a
 * new one after a short backoff.
 *
 * <p>At a fixed rate, latency is measured from the operation's scheduled start, even if the client
 * was still busy then. This avoids coordinated omission, where a stalled server receives fewer
 * requests and appears faster than it is.
 *
 * <p>{@link #start} and {@link #stop} are called by the benchmark thread; the clients run on the
 * event loops.
 */
public final class ClientLoops {
  public static final long ERROR_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** How often a client that is waiting for its next scheduled operation checks for a stop. */
  private static final long STOP_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final BenchChannelPool benchChannelPool;
  private final LatencyRecorder recorder;

  /** The interval between two operations of one client; 0 for a closed loop. */
  private final double intervalNanos;

  private final List<ClientLoop> clients = new ArrayList<>();
  private final CountDownLatch running;
  private volatile boolean stopped;

  /**
   * Creates one client per operation, without starting them.
   *
   * @param rate operations per second over all clients; 0 for a closed loop
   */
  public ClientLoops(
      BenchChannelPool benchChannelPool,
      LatencyRecorder recorder,
      List<BenchOperation> operations,
      int rate) {
    this.benchChannelPool = benchChannelPool;
    this.recorder = recorder;
    this.intervalNanos = rate == 0 ? 0 : 1e9 * operations.size() / rate;
    this.running = new CountDownLatch(operations.size());
    for (BenchOperation benchOperation : operations) {
      clients.add(new ClientLoop(clients.size(), benchOperation));
    }
  }

  public void start() {
    long now = System.nanoTime();
    for (ClientLoop client : clients) {
      client.firstDueNanos = now + (long) (intervalNanos * client.index / clients.size());
      client.startNextOperation();
    }
  }

  /**
   * Stops the clients after their current operation.
   *
   * @return the number of clients that had not finished after {@code graceNanos}
   */
  public long stop(long graceNanos) throws InterruptedException {
    stopped = true;
    return running.await(graceNanos, TimeUnit.NANOSECONDS) ? 0 : running.getCount();
  }

  public static String formatStatus(Status status) {
    String description = status.getDescription();
    Throwable cause = status.getCause();
    return status.getCode()
        + (description == null ? "" : ": " + description)
        + (cause == null || cause.getMessage() == null
            ? ""
            : " (" + BenchException.describe(cause) + ")");
  }

  /**
   * One client, and the listener of its RPC in flight. Only the thread that handles that RPC
   * accesses the fields.
   */
  private final class ClientLoop extends ClientCall.Listener<byte[]> {
    private final int index;
    private final BenchOperation benchOperation;
    private long firstDueNanos;
    private int callIndex;
    private long startNanos;
    private byte @Nullable [] response;

    ClientLoop(int index, BenchOperation benchOperation) {
      this.index = index;
      this.benchOperation = benchOperation;
    }

    void startNextOperation() {
      if (stopped) {
        running.countDown();
        return;
      }
      long now = System.nanoTime();
      long dueNanos = intervalNanos == 0 ? now : firstDueNanos + (long) (intervalNanos * callIndex);
      if (dueNanos - now > 0) {
        benchChannelPool.schedule(
            this::startNextOperation, Math.min(dueNanos - now, STOP_POLL_NANOS));
        return;
      }
      startNanos = dueNanos;
      callIndex++;
      send(benchOperation.firstCall());
    }

    private void send(BenchOperation.UnaryCall call) {
      response = null;
      call.send(benchChannelPool.channel(index, callIndex), this);
    }

    @Override
    public void onMessage(byte[] message) {
      response = message;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!status.isOk() || response == null) {
        recorder.recordError(formatStatus(status));
        backOffOrStop();
        return;
      }
      BenchOperation.UnaryCall next = benchOperation.nextCall(response);
      if (next != null) {
        send(next);
        return;
      }
      recorder.recordSuccess(System.nanoTime() - startNanos);
      startNextOperation();
    }

    private void backOffOrStop() {
      if (stopped) {
        running.countDown();
        return;
      }
      benchChannelPool.schedule(this::startNextOperation, ERROR_BACKOFF_NANOS);
    }
  }
}
