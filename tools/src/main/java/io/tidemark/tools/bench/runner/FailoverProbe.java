package io.tidemark.tools.bench.runner;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.tools.bench.client.BenchChannelPool;
import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchException;
import io.tidemark.tools.bench.client.BenchOperation;
import io.tidemark.tools.bench.client.BenchTarget;
import io.tidemark.tools.bench.workload.BenchKeySpace;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Measures how soon a cluster accepts writes again after a failure. The probe sends a new put to
 * each member every 10 ms and stops at the first success, because a put sent during the outage may
 * block for longer than the outage lasts.
 */
public final class FailoverProbe {
  private static final long INTERVAL_MILLIS = 10;
  private static final Duration WARMUP_TIMEOUT = Duration.ofSeconds(30);

  private final BenchChannelPool benchChannelPool;
  private final int memberCount;
  private final BenchOperation puts;

  private FailoverProbe(BenchChannelPool benchChannelPool, int memberCount, BenchKeySpace keys) {
    this.benchChannelPool = benchChannelPool;
    this.memberCount = memberCount;
    this.puts = new BenchOperations.Put(keys, keys.random(0));
  }

  /**
   * Runs {@code event} and returns the time from its start until the first later put succeeds.
   * Blocks.
   *
   * @param endpoints the members that survive the event; each must accept writes before it
   * @throws BenchException if no put succeeds within {@code timeout}
   */
  public static Duration timeToFirstWrite(
      Runnable event, List<BenchEndpoint> endpoints, BenchKeySpace keys, Duration timeout)
      throws InterruptedException {
    try (BenchChannelPool benchChannelPool =
        new BenchChannelPool(new BenchTarget(endpoints, 1, 1))) {
      FailoverProbe probe = new FailoverProbe(benchChannelPool, endpoints.size(), keys);
      for (int member = 0; member < endpoints.size(); member++) {
        CompletableFuture<Long> warmup = new CompletableFuture<>();
        probe.put(member, warmup);
        await(warmup, WARMUP_TIMEOUT);
      }
      long startNanos = System.nanoTime();
      event.run();
      return Duration.ofNanos(probe.awaitFirstSuccess(timeout) - startNanos);
    }
  }

  private long awaitFirstSuccess(Duration timeout) throws InterruptedException {
    CompletableFuture<Long> firstSuccess = new CompletableFuture<>();
    var putTask =
        benchChannelPool
            .scheduler()
            .scheduleAtFixedRate(
                () -> {
                  for (int member = 0; member < memberCount; member++) {
                    put(member, firstSuccess);
                  }
                },
                0,
                INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
    try {
      return await(firstSuccess, timeout);
    } finally {
      putTask.cancel(false);
    }
  }

  private static long await(CompletableFuture<Long> success, Duration timeout)
      throws InterruptedException {
    try {
      return success.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      throw new BenchException("no put succeeded within " + timeout.toSeconds() + " s", e);
    }
  }

  /** Sends a put and, if it succeeds, completes {@code success} with the time of the response. */
  private void put(int member, CompletableFuture<Long> success) {
    puts.firstCall()
        .send(
            benchChannelPool.channel(member, 0),
            new ClientCall.Listener<>() {
              @Override
              public void onClose(Status status, Metadata trailers) {
                if (status.isOk()) {
                  success.complete(System.nanoTime());
                }
              }
            });
  }
}
