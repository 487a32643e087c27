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
  public static final long ERROR_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** Who waits for its turn looks this often whether all is over. */
  private static final long STOP_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final BenchChannelPool benchChannelPool;
  private final LatencyRecorder recorder;

  /** From one operation of a caller to its next; 0 for as soon as there is an answer. */
  private final double intervalNanos;

  private final List<ClientLoop> clients = new ArrayList<>();
  private final CountDownLatch running;
  private volatile boolean stopped;

  /**
   * Callers that haven't begun yet, one for each operation.
   *
   * @param rate operations a second of all together; 0 for as many as get answers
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

  /** Lets every caller end its operation; returns how many had not after {@code graceNanos}. */
  public long stop(long graceNanos) throws InterruptedException {
    stopped = true;
    return running.await(graceNanos, TimeUnit.NANOSECONDS) ? 0 : running.getCount();
  }

  public static String formatStatus(Status status) {
    String description = status.getDescription();
    Throwable cause = status.getCause();
    return status.getCode()
        + (description == null ? "" : ": " + description)
        + (cause == null || cause.getMessage() == null ? "" : " (" + cause.getMessage() + ")");
  }

  /** One closed loop; also the listener of its only call. Fields belong to that call's thread. */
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
