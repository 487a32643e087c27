package io.tidemark.raftcore.metrics;

import com.codahale.metrics.MetricRegistry;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.util.TimeDuration;

/**
 * The {@link MetricRegistries} service that Ratis loads. Routes each Ratis registry to the
 * Dropwizard registry of the member that it belongs to.
 *
 * <p>Ratis has one global instance per JVM, so the member is identified by the registry's prefix,
 * which is {@code <peer id>} or {@code <peer id>@<group>}. Metrics of unregistered peers go to a
 * fallback registry that is never read. No reporter is started. Thread-safe.
 */
public final class TidemarkMetricRegistries extends MetricRegistries {
  private static final String SERVER_COMPONENT = "server";
  private static final Map<String, MetricRegistry> MEMBERS = new ConcurrentHashMap<>();

  private final MetricRegistry fallback = new MetricRegistry();

  @GuardedBy("this")
  private final Map<MetricRegistryInfo, Entry> entries = new HashMap<>();

  /** Called by the service loader. */
  public TidemarkMetricRegistries() {}

  /** Routes the Ratis metrics that are subsequently created for a peer to the given registry. */
  public static void register(String peerId, MetricRegistry registry) {
    PrefixedMetricRegistry.registerHistograms(registry);
    MEMBERS.put(peerId, registry);
  }

  /**
   * Reverses {@link #register}, and drops the registries that Ratis has left behind. Their gauges
   * would keep the whole member reachable.
   */
  public static void unregister(String peerId) {
    MEMBERS.remove(peerId);
    if (global() instanceof TidemarkMetricRegistries registries) {
      registries.removeEntries(peerId);
    }
  }

  /** Removes the metrics that the Ratis server of a member has for the peers whose IDs match. */
  static void removePeers(String localId, Predicate<String> peerIds) {
    for (RatisMetricRegistry registry : global().getMetricRegistries()) {
      if (registry instanceof PrefixedMetricRegistry prefixed
          && peerIdOf(prefixed.getMetricRegistryInfo()).equals(localId)) {
        prefixed.removePeers(peerIds);
      }
    }
  }

  private synchronized void removeEntries(String peerId) {
    entries.keySet().removeIf(info -> peerIdOf(info).equals(peerId));
  }

  @Override
  public synchronized void clear() {
    entries.clear();
  }

  @Override
  public synchronized RatisMetricRegistry create(MetricRegistryInfo info) {
    Entry entry =
        entries.computeIfAbsent(info, i -> new Entry(new PrefixedMetricRegistry(i, registryOf(i))));
    entry.references++;
    return entry.registry;
  }

  @Override
  public synchronized boolean remove(MetricRegistryInfo key) {
    Entry entry = entries.get(key);
    if (entry == null) {
      return true;
    }
    entry.references = Math.max(0, entry.references - 1);
    if (entry.references > 0) {
      return false;
    }
    // A leader that steps down removes the registry of its server, which goes on using it.
    if (!key.getMetricsComponentName().equals(SERVER_COMPONENT)) {
      entries.remove(key);
    }
    entry.registry.removeAll();
    return true;
  }

  @Override
  public synchronized Optional<RatisMetricRegistry> get(MetricRegistryInfo info) {
    return Optional.ofNullable(entries.get(info)).map(e -> e.registry);
  }

  @Override
  public synchronized Set<MetricRegistryInfo> getMetricRegistryInfos() {
    return Set.copyOf(entries.keySet());
  }

  @Override
  public synchronized Collection<RatisMetricRegistry> getMetricRegistries() {
    return List.copyOf(entries.values().stream().map(e -> e.registry).toList());
  }

  @Override
  public void addReporterRegistration(
      Consumer<RatisMetricRegistry> reporterRegistration,
      Consumer<RatisMetricRegistry> stopReporter) {
    // No-op: the member's registry is exported separately.
  }

  @Override
  public void enableJmxReporter() {
    // No-op: metrics are exported only through the metrics endpoint.
  }

  @Override
  public void enableConsoleReporter(TimeDuration consoleReportRate) {
    // No-op: metrics are exported only through the metrics endpoint.
  }

  private MetricRegistry registryOf(MetricRegistryInfo info) {
    return MEMBERS.getOrDefault(peerIdOf(info), fallback);
  }

  private static String peerIdOf(MetricRegistryInfo info) {
    return info.getPrefix().split("@", 2)[0];
  }

  private static final class Entry {
    final PrefixedMetricRegistry registry;
    int references;

    Entry(PrefixedMetricRegistry registry) {
      this.registry = registry;
    }
  }
}
