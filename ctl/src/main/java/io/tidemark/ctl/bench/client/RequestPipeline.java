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
  private static final int MAX_IN_FLIGHT = 256;
  private static final long CALL_TIMEOUT_SECONDS = 30;

  private final BenchChannelPool benchChannelPool;
  private final Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
  private final AtomicReference<@Nullable Status> failure = new AtomicReference<>();
  private int callIndex;

  public RequestPipeline(BenchChannelPool benchChannelPool) {
    this.benchChannelPool = benchChannelPool;
  }

  /**
   * Begins a call.
   *
   * @throws BenchException if one before has failed
   */
  public void send(MethodDescriptor<MessageLite, byte[]> method, MessageLite request)
      throws InterruptedException {
    acquire(1);
    new BenchOperation.UnaryCall(method, request)
        .send(benchChannelPool.channel(callIndex, callIndex), new CompletionListener());
    callIndex++;
  }

  /** Waits for the calls that are under way. */
  public void awaitAll() throws InterruptedException {
    acquire(MAX_IN_FLIGHT);
    permits.release(MAX_IN_FLIGHT);
  }

  private void acquire(int count) throws InterruptedException {
    boolean acquired = permits.tryAcquire(count, CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    Status failed = failure.get();
    if (failed != null) {
      throw new BenchException("around the load: " + ClientLoops.formatStatus(failed));
    }
    if (!acquired) {
      throw new BenchException("around the load: a call got no answer");
    }
  }

  private final class CompletionListener extends ClientCall.Listener<byte[]> {
    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!status.isOk()) {
        failure.compareAndSet(null, status);
      }
      permits.release();
    }
  }
}
