package io.tidemark.server.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;

/**
 * A counter that only increases, and is therefore exported as a Prometheus counter rather than a
 * gauge. Thread-safe.
 */
public final class MonotonicCounter extends Counter {
  /** Returns the counter with the given name, registering it if it does not exist. */
  public static MonotonicCounter getOrRegister(MetricRegistry registry, String name) {
    if (registry.getMetrics().get(name) instanceof MonotonicCounter existing) {
      return existing;
    }
    return registry.register(name, new MonotonicCounter());
  }
}
