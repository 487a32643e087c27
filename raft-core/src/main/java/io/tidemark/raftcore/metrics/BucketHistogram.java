package io.tidemark.raftcore.metrics;

import com.codahale.metrics.Metric;
import java.util.Arrays;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;

/**
 * A Prometheus-style histogram with fixed, inclusive upper bucket bounds. Thread-safe; a reader may
 * see an observation in its bucket before it appears in the sum.
 */
public final class BucketHistogram implements Metric {
  private final double[] bounds;
  private final LongAdder[] counts;
  private final DoubleAdder sum = new DoubleAdder();

  private BucketHistogram(double[] bounds) {
    this.bounds = bounds;
    this.counts = new LongAdder[bounds.length + 1];
    Arrays.setAll(counts, i -> new LongAdder());
  }

  /**
   * Returns a histogram with {@code count} bounds, starting at {@code start} and growing by {@code
   * factor}.
   */
  public static BucketHistogram exponential(double start, double factor, int count) {
    double[] bounds = new double[count];
    double bound = start;
    for (int i = 0; i < count; i++) {
      bounds[i] = bound;
      bound *= factor;
    }
    return new BucketHistogram(bounds);
  }

  public void observe(double value) {
    int index = Arrays.binarySearch(bounds, value);
    counts[index < 0 ? -index - 1 : index].increment();
    sum.add(value);
  }

  /** Runs a task and observes its duration in seconds. */
  public void time(Runnable task) {
    long start = System.nanoTime();
    task.run();
    observe((System.nanoTime() - start) / 1e9);
  }

  /** Returns the number of bounds, excluding {@code +Inf}. */
  public int size() {
    return bounds.length;
  }

  public double bound(int index) {
    return bounds[index];
  }

  /**
   * Returns the non-cumulative count of one bucket. Index {@link #size} is the {@code +Inf} bucket.
   */
  public long count(int index) {
    return counts[index].sum();
  }

  public double sum() {
    return sum.sum();
  }
}
