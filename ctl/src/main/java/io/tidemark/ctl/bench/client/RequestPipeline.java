package io.tidemark.ctl.bench.client;

import com.google.protobuf.MessageLite;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Calls that prepare a load, or clean up after it: many at once, none of which may fail. Blocks
 * while as many as allowed are under way.
 *
 * <p>Thread: the one that runs the load.
 */
public final class RequestPipeline {
  private static final int CALLS_MAX = 256;
  private static final long CALL_SECONDS = 30;

  private final BenchChannelPool connections;
  private final Semaphore room = new Semaphore(CALLS_MAX);
  private final AtomicReference<@Nullable Status> failure = new AtomicReference<>();
  private int turn;

  public RequestPipeline(BenchChannelPool connections) {
    this.connections = connections;
  }

  /**
   * Begins a call.
   *
   * @throws BenchException if one before has failed
   */
  public void call(MethodDescriptor<MessageLite, byte[]> method, MessageLite request)
      throws InterruptedException {
    take(1);
    new BenchOperation.UnaryCall(method, request)
        .send(connections.channel(turn, turn), new CompletionListener());
    turn++;
  }

  /** Waits for the calls that are under way. */
  public void await() throws InterruptedException {
    take(CALLS_MAX);
    room.release(CALLS_MAX);
  }

  private void take(int places) throws InterruptedException {
    boolean free = room.tryAcquire(places, CALL_SECONDS, TimeUnit.SECONDS);
    Status failed = failure.get();
    if (failed != null) {
      throw new BenchException("around the load: " + ClientLoops.textOf(failed));
    }
    if (!free) {
      throw new BenchException("around the load: a call got no answer");
    }
  }

  private final class CompletionListener extends ClientCall.Listener<byte[]> {
    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!status.isOk()) {
        failure.compareAndSet(null, status);
      }
      room.release();
    }
  }
}
