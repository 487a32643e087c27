package io.tidemark.tools.bench.client;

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
 * Pipelines the RPCs that set up or clean up a workload, all of which must succeed. At most 256
 * RPCs are in flight; {@link #send} blocks at that limit.
 *
 * <p>Confined to the benchmark thread.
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
   * Starts an RPC.
   *
   * @throws BenchException if an earlier RPC failed or timed out
   */
  public void send(MethodDescriptor<MessageLite, byte[]> method, MessageLite request)
      throws InterruptedException {
    acquire(1);
    new BenchOperation.UnaryCall(method, request)
        .send(benchChannelPool.channel(callIndex, callIndex), new CompletionListener());
    callIndex++;
  }

  /** Waits for all RPCs in flight. */
  public void awaitAll() throws InterruptedException {
    acquire(MAX_IN_FLIGHT);
    permits.release(MAX_IN_FLIGHT);
  }

  private void acquire(int count) throws InterruptedException {
    boolean acquired = permits.tryAcquire(count, CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    Status failed = failure.get();
    if (failed != null) {
      throw new BenchException(
          "setup or cleanup request failed: " + ClientLoops.formatStatus(failed));
    }
    if (!acquired) {
      throw new BenchException("setup or cleanup request timed out");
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
