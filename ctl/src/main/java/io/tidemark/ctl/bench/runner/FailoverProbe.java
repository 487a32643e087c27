package io.tidemark.ctl.bench.runner;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.ctl.bench.client.BenchChannelPool;
import io.tidemark.ctl.bench.client.BenchEndpoint;
import io.tidemark.ctl.bench.client.BenchException;
import io.tidemark.ctl.bench.client.BenchOperation;
import io.tidemark.ctl.bench.client.BenchTarget;
import io.tidemark.ctl.bench.workload.BenchKeySpace;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * How soon members take writes again after something befell their cluster. Each gets a new put
 * every few milliseconds, as one that came too early may wait for longer than the trouble lasts;
 * the first that succeeds counts. Blocking.
 */
public final class FailoverProbe {
  private static final long INTERVAL_MILLIS = 10;
  private static final Duration BEFORE = Duration.ofSeconds(30);

  private final BenchChannelPool connections;
  private final int members;
  private final BenchOperation puts;

  private FailoverProbe(BenchChannelPool connections, int members, BenchKeySpace keys) {
    this.connections = connections;
    this.members = members;
    this.puts = new BenchOperations.Put(keys, keys.random(0));
  }

  /**
   * The time from {@code event} to the first success of a put that was sent after it. Failure:
   * {@link BenchException} when none succeeds within {@code limit}.
   *
   * @param endpoints members that outlive the event; each must take writes before it
   */
  public static Duration after(
      Runnable event, List<BenchEndpoint> endpoints, BenchKeySpace keys, Duration limit)
      throws InterruptedException {
    try (BenchChannelPool connections = new BenchChannelPool(new BenchTarget(endpoints, 1, 1))) {
      FailoverProbe writes = new FailoverProbe(connections, endpoints.size(), keys);
      for (int member = 0; member < endpoints.size(); member++) {
        CompletableFuture<Long> warm = new CompletableFuture<>();
        writes.put(member, warm);
        await(warm, BEFORE);
      }
      long begun = System.nanoTime();
      event.run();
      return Duration.ofNanos(writes.untilFirst(limit) - begun);
    }
  }

  private long untilFirst(Duration limit) throws InterruptedException {
    CompletableFuture<Long> first = new CompletableFuture<>();
    var putting =
        connections
            .timer()
            .scheduleAtFixedRate(
                () -> {
                  for (int member = 0; member < members; member++) {
                    put(member, first);
                  }
                },
                0,
                INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
    try {
      return await(first, limit);
    } finally {
      putting.cancel(false);
    }
  }

  private static long await(CompletableFuture<Long> success, Duration limit)
      throws InterruptedException {
    try {
      return success.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      throw new BenchException("no put succeeded within " + limit.toSeconds() + " s", e);
    }
  }

  /** Completes {@code success} with the time of the answer, unless the put fails. */
  private void put(int member, CompletableFuture<Long> success) {
    puts.first()
        .send(
            connections.channel(member, 0),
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
