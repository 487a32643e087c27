package io.tidemark.raftcore.metrics;

import com.codahale.metrics.Clock;
import com.codahale.metrics.Counter;
import com.codahale.metrics.Gauge;
import com.codahale.metrics.Histogram;
import com.codahale.metrics.Meter;
import com.codahale.metrics.MetricRegistry;
import com.codahale.metrics.SlidingWindowReservoir;
import com.codahale.metrics.Timer;
import io.grpc.Context;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;
import org.jspecify.annotations.Nullable;

/**
 * Maps one Ratis metric registry to a name prefix ({@code ratis.<component>.}) in a Dropwizard
 * registry.
 *
 * <p>Thread-safe. Several Ratis registries of one member may share a prefix; each removes only the
 * names that it registered.
 */
final class PrefixedMetricRegistry implements RatisMetricRegistry {
  /** Maps the Ratis log timers that are also exported as histograms to their histogram names. */
  private static final Map<String, String> HISTOGRAMS =
      Map.of(
          "ratis.log_worker.syncTime", "etcd_disk_wal_fsync_duration_seconds",
          "ratis.log_worker.writelogExecutionTime", "etcd_disk_wal_write_duration_seconds",
          "ratis.log_worker.appendEntryLatency", "tidemark_write_append_seconds");

  /**
   * Matches the per-follower Ratis timers for AppendEntries round trips, with entries or as
   * heartbeats.
   */
  private static final Pattern FOLLOWER_TIMER =
      Pattern.compile("ratis\\.log_appender\\.([0-9a-f]+)_latency(_heartbeat)?");

  /**
   * Quantiles cover this many recent samples. Dropwizard's default, an exponentially decaying
   * reservoir, costs too much CPU on the write path.
   */
  private static final int RESERVOIR_SIZE = 1024;

  /** Replaces a timer's rate meter with a no-op, since Prometheus derives rates from counts. */
  private static final Meter NO_RATES =
      new Meter() {
        @Override
        public void mark(long n) {}
      };

  private final MetricRegistryInfo info;
  private final MetricRegistry registry;
  private final String prefix;
  private final Set<String> names = ConcurrentHashMap.newKeySet();

  /** Caches timers, because Ratis looks some of them up for every entry. */
  private final Map<String, Timekeeper> timers = new ConcurrentHashMap<>();

  PrefixedMetricRegistry(MetricRegistryInfo info, MetricRegistry registry) {
    this.info = info;
    this.registry = registry;
    this.prefix = MetricRegistry.name("ratis", info.getMetricsComponentName());
  }

  @Override
  public Timekeeper timer(String name) {
    return timers.computeIfAbsent(name, this::newTimer);
  }

  private Timekeeper newTimer(String name) {
    String fullName = trackName(name);
    Timer timer =
        registry.timer(
            fullName,
            () ->
                new Timer(
                    NO_RATES,
                    new Histogram(new SlidingWindowReservoir(RESERVOIR_SIZE)),
                    Clock.defaultClock()));
    BucketHistogram histogram = histogramOf(fullName);
    return histogram == null ? () -> timer.time()::stop : new HistogramTimekeeper(timer, histogram);
  }

  private @Nullable BucketHistogram histogramOf(String timer) {
    String name = HISTOGRAMS.get(timer);
    if (name != null) {
      return histograms(registry, name).labels();
    }
    Matcher follower = FOLLOWER_TIMER.matcher(timer);
    if (!follower.matches()) {
      return null;
    }
    name =
        follower.group(2) == null
            ? "tidemark_write_replicate_seconds"
            : "etcd_network_peer_round_trip_time_seconds";
    return histograms(registry, name, "To").labels(follower.group(1));
  }

  /** Registers the histograms up front, because Ratis creates some of its timers lazily. */
  static void registerHistograms(MetricRegistry registry) {
    HISTOGRAMS.values().forEach(name -> histograms(registry, name).labels());
  }

  /**
   * Returns the labeled histograms with this name, registering them if needed. They outlive a Ratis
   * restart, so their counts never decrease.
   */
  private static LabeledMetric<BucketHistogram> histograms(
      MetricRegistry registry, String name, String... labelNames) {
    return LabeledMetric.getOrRegister(registry, name, () -> newHistogram(name), labelNames);
  }

  /**
   * Creates a histogram with etcd's buckets if the name is one of etcd's, and otherwise with
   * buckets from 100 microseconds to 52 seconds.
   */
  private static BucketHistogram newHistogram(String name) {
    if (name.startsWith("etcd_network_peer")) {
      return BucketHistogram.exponential(0.0001, 2, 16);
    }
    return name.startsWith("etcd")
        ? BucketHistogram.exponential(0.001, 2, 14)
        : BucketHistogram.exponential(0.0001, 2, 20);
  }

  /**
   * Records each duration twice: in the Ratis timer for quantiles, and in a histogram for buckets.
   */
  private record HistogramTimekeeper(Timer timer, BucketHistogram histogram) implements Timekeeper {
    @Override
    public Context time() {
      Timer.Context context = timer.time();
      return () -> {
        long nanos = context.stop();
        histogram.observe(nanos / 1e9);
        return nanos;
      };
    }
  }

  @Override
  public LongCounter counter(String name) {
    Counter counter = registry.counter(trackName(name));
    return new DropwizardCounter(counter);
  }

  @Override
  public boolean remove(String name) {
    String fullName = MetricRegistry.name(prefix, name);
    names.remove(fullName);
    timers.remove(name);
    return registry.remove(fullName);
  }

  @Override
  public <T> void gauge(String name, Supplier<Supplier<T>> gaugeSupplier) {
    String fullName = trackName(name);
    Supplier<T> supplier = gaugeSupplier.get();
    Gauge<T> gauge = supplier::get;
    registry.remove(fullName); // replaces a gauge from before a Ratis restart
    registry.gauge(fullName, () -> gauge);
  }

  @Override
  public MetricRegistryInfo getMetricRegistryInfo() {
    return info;
  }

  /**
   * Removes the metrics of the peers whose IDs match. Ratis has the ID as a word in their names.
   */
  void removePeers(Predicate<String> peerIds) {
    for (String fullName : names) {
      String name = fullName.substring(prefix.length() + 1);
      if (Stream.of(name.split("_")).anyMatch(peerIds)) {
        remove(name);
      }
    }
  }

  void removeAll() {
    names.forEach(registry::remove);
    names.clear();
    timers.clear();
  }

  private String trackName(String name) {
    String fullName = MetricRegistry.name(prefix, name);
    names.add(fullName);
    return fullName;
  }

  private record DropwizardCounter(Counter counter) implements LongCounter {
    @Override
    public void inc(long n) {
      counter.inc(n);
    }

    @Override
    public void dec(long n) {
      counter.dec(n);
    }

    @Override
    public long getCount() {
      return counter.getCount();
    }
  }
}
