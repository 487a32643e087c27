package io.tidemark.server.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;

/** A count that only grows: a counter in Prometheus's sense. Thread-safe. */
public final class MonotonicCounter extends Counter {
  /** The total of this name, made when it isn't there yet. */
  public static MonotonicCounter getOrRegister(MetricRegistry registry, String name) {
    if (registry.getMetrics().get(name) instanceof MonotonicCounter existing) {
      return existing;
    }
    return registry.register(name, new MonotonicCounter());
  }
}
