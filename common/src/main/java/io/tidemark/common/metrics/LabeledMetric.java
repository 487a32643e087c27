package io.tidemark.common.metrics;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Metric;
import com.codahale.metrics.MetricRegistry;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A metric family with one metric for each combination of label values. It is registered under the
 * family's name, because Dropwizard has no labels. Thread-safe.
 *
 * @param <M> the type of each series
 */
public final class LabeledMetric<M extends Metric> implements Metric {
  private final Supplier<M> factory;
  private final List<String> labelNames;
  private final Map<List<String>, M> series = new ConcurrentHashMap<>();

  /**
   * Creates an empty family, which the caller must add to a registry. {@code factory} creates the
   * metric for each new combination of label values.
   */
  public LabeledMetric(Supplier<M> factory, String... labelNames) {
    this.factory = factory;
    this.labelNames = List.of(labelNames);
  }

  /** Returns the family with the given name, registering it if it does not exist. */
  @SuppressWarnings("unchecked") // All callers use the same type for one name.
  public static synchronized <M extends Metric> LabeledMetric<M> getOrRegister(
      MetricRegistry registry, String name, Supplier<M> factory, String... labelNames) {
    return registry.getMetrics().get(name) instanceof LabeledMetric<?> existing
        ? (LabeledMetric<M>) existing
        : registry.register(name, new LabeledMetric<>(factory, labelNames));
  }

  /** Returns the family of counters with the given name, registering it if it does not exist. */
  public static LabeledMetric<Counter> counters(
      MetricRegistry registry, String name, String... labelNames) {
    return getOrRegister(registry, name, Counter::new, labelNames);
  }

  /**
   * Returns one series, creating it on first use. The caller must bound the number of distinct
   * values, or {@linkplain #removeIf remove} them. Allocates; hot paths keep the result.
   *
   * @param values one value for each label name, in the same order
   */
  public M labels(String... values) {
    return series.computeIfAbsent(List.of(values), unused -> factory.get());
  }

  /** Removes the series whose value of a label matches. Does nothing if there is no such label. */
  public void removeIf(String labelName, Predicate<String> value) {
    int index = labelNames.indexOf(labelName);
    series.keySet().removeIf(values -> index >= 0 && value.test(values.get(index)));
  }

  public List<String> labelNames() {
    return labelNames;
  }

  /** Visits each series with its label values. */
  public void forEach(BiConsumer<List<String>, M> visitor) {
    series.forEach(visitor);
  }
}
