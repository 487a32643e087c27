package io.tidemark.server.http.monitoring;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.metrics.ProcessMetrics;
import io.tidemark.server.metrics.Scrape;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Serves {@code /metrics} in the Prometheus text format, from the metric registry and from values
 * collected at scrape time.
 *
 * <p>A scrape reads files and the store, so it runs on a dedicated thread. At most 64 scrapes are
 * queued; further requests get status 503.
 */
public final class MetricsHandler implements AutoCloseable {
  private static final int MAX_QUEUED_SCRAPES = 64;

  private final MetricRegistry registry;
  private final Consumer<Scrape> collector;
  private final ThreadPoolExecutor executor;

  /**
   * Creates the handler.
   *
   * @param collector adds the metrics that are not in the registry, on every scrape
   */
  public MetricsHandler(String member, MetricRegistry registry, Consumer<Scrape> collector) {
    this.registry = registry;
    this.collector = collector;
    this.executor =
        new ThreadPoolExecutor(
            1,
            1,
            1,
            TimeUnit.MINUTES,
            new ArrayBlockingQueue<>(MAX_QUEUED_SCRAPES),
            DaemonThreads.factory("tidemark-" + member + "-metrics"));
    executor.allowCoreThreadTimeOut(true);
  }

  /** Returns the handler for one listener, which adds the metrics that depend on the listener. */
  public HttpHandler with(Consumer<Scrape> furtherMetrics) {
    return request -> submit(collector.andThen(furtherMetrics));
  }

  private CompletionStage<ServerHttpResponse> submit(Consumer<Scrape> source) {
    try {
      return CompletableFuture.supplyAsync(() -> scrape(source), executor);
    } catch (RejectedExecutionException e) {
      Flow.shared(Priority.NORMAL).client().recordRejection(Limit.PENDING_WORK);
      return CompletableFuture.completedFuture(
          ServerHttpResponse.text(503, "too many concurrent scrapes, or the member is stopping\n"));
    }
  }

  @Override
  public void close() {
    executor.shutdown();
  }

  private ServerHttpResponse scrape(Consumer<Scrape> source) {
    Scrape scrape = new Scrape();
    source.accept(scrape);
    scrape.addAll(registry);
    ProcessMetrics.addTo(scrape);
    return ServerHttpResponse.of(
        200, Scrape.CONTENT_TYPE, ByteString.copyFromUtf8(scrape.toText()));
  }
}
