package io.tidemark.common.metrics;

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
    this.counts = new LongAdder[bounds.length];
    Arrays.setAll(counts, i -> new LongAdder());
  }

  /**
   * Returns a histogram with {@code count} bounds, starting at {@code start} and growing by {@code
   * factor}.
   */
  public static BucketHistogram exponential(double start, double factor, int count) {
    double[] bounds = new double[count + 1];
    double bound = start;
    for (int i = 0; i < count; i++) {
      bounds[i] = bound;
      bound *= factor;
    }
    bounds[count] = Double.POSITIVE_INFINITY;
    return new BucketHistogram(bounds);
  }

  /** Records a value, which must not be NaN. */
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

  /** Returns the upper bounds in ascending order. The last one is positive infinity. */
  public double[] bounds() {
    return bounds.clone();
  }

  /** Returns the non-cumulative count of each bucket. */
  public long[] counts() {
    return Arrays.stream(counts).mapToLong(LongAdder::sum).toArray();
  }

  public double sum() {
    return sum.sum();
  }
}
