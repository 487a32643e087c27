package io.tidemark.server.http.probes;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Histogram;
import com.codahale.metrics.Meter;
import com.codahale.metrics.Metric;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.Timer;
import com.google.protobuf.ByteString;
import io.tidemark.api.concurrent.DaemonThreads;
import io.tidemark.raftcore.metrics.BucketHistogram;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.metrics.MetricFamilies;
import io.tidemark.server.metrics.MonotonicCounter;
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
public final class MetricsHandler implements HttpHandler, AutoCloseable {
  private static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";
  private static final double NANOS_PER_SECOND = 1e9;
  private static final int MAX_QUEUED_SCRAPES = 64;

  private final MetricRegistry registry;
  private final Consumer<MetricFamilies> collector;
  private final ThreadPoolExecutor executor;

  /**
   * Creates the handler.
   *
   * @param collector adds the metrics that are not in the registry, on every scrape
   */
  public MetricsHandler(
      String member, MetricRegistry registry, Consumer<MetricFamilies> collector) {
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

  @Override
  public CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request) {
    try {
      return CompletableFuture.supplyAsync(this::scrape, executor);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.completedFuture(
          ServerHttpResponse.text(503, "too many concurrent scrapes, or the member is stopping\n"));
    }
  }

  @Override
  public void close() {
    executor.shutdown();
  }

  private ServerHttpResponse scrape() {
    MetricFamilies metricFamilies = new MetricFamilies();
    collector.accept(metricFamilies);
    registry
        .getMetrics()
        .forEach((name, metric) -> add(metricFamilies, sanitizeName(name), metric));
    return ServerHttpResponse.of(
        200, CONTENT_TYPE, ByteString.copyFromUtf8(metricFamilies.toText()));
  }

  private static void add(MetricFamilies out, String name, Metric metric) {
    if (metric instanceof MonotonicCounter monotonicCounter) {
      out.counter(name, monotonicCounter.getCount());
    } else if (metric instanceof Counter counter) {
      // Libraries also decrement Dropwizard counters, so export them as gauges.
      out.gauge(name, counter.getCount());
    } else if (metric instanceof BucketHistogram bucketHistogram) {
      out.histogram(name, bucketHistogram);
    } else if (metric instanceof Meter meter) {
      out.counter(name + "_total", meter.getCount());
    } else if (metric instanceof Histogram histogram) {
      out.summary(name, histogram.getSnapshot(), histogram.getCount(), 1);
    } else if (metric instanceof Timer timer) {
      out.summary(name + "_seconds", timer.getSnapshot(), timer.getCount(), NANOS_PER_SECOND);
    } else if (metric instanceof Gauge<?> gauge && gauge.getValue() instanceof Number number) {
      out.gauge(name, number.doubleValue());
    }
  }

  /**
   * Replaces the characters in library metric names that Prometheus does not allow. Names with
   * labels are Tidemark's own and are left unchanged.
   */
  private static String sanitizeName(String name) {
    return name.indexOf('{') >= 0 ? name : name.replaceAll("[^a-zA-Z0-9_:]", "_");
  }
}
