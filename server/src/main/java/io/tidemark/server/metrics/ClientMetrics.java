package io.tidemark.server.metrics;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientRegistry;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Exports what each group of a {@link ClientRegistry} uses. */
public final class ClientMetrics {
  private static final String LABEL = "client";
  private static final Map<String, Usage> WATCHER_STATES =
      Map.of(
          "synced",
          Usage.SYNCED_WATCHERS,
          "unsynced",
          Usage.UNSYNCED_WATCHERS,
          "victim",
          Usage.VICTIM_WATCHERS);

  private ClientMetrics() {}

  public static void addTo(Scrape scrape, ClientRegistry clients) {
    for (ClientAccount group : clients.groupTotals()) {
      ToDoubleFunction<Usage> usage = quantity -> (double) group.get(quantity);
      String name = group.name();
      scrape.add(
          "tidemark_client_requests_total", usage.applyAsDouble(Usage.REQUESTS), LABEL, name);
      scrape.add(
          "tidemark_client_received_bytes_total",
          usage.applyAsDouble(Usage.RECEIVED_BYTES),
          LABEL,
          name);
      scrape.add(
          "tidemark_client_sent_bytes_total", usage.applyAsDouble(Usage.SENT_BYTES), LABEL, name);
      scrape.add(
          "tidemark_client_queue_seconds_total",
          usage.applyAsDouble(Usage.QUEUE_NANOS) / 1e9,
          LABEL,
          name);
      scrape.add(
          "tidemark_client_rejections_total", usage.applyAsDouble(Usage.REJECTIONS), LABEL, name);
      scrape.add(
          "tidemark_client_watch_streams", usage.applyAsDouble(Usage.WATCH_STREAMS), LABEL, name);
      WATCHER_STATES.forEach(
          (state, quantity) ->
              scrape.add(
                  "tidemark_client_watchers",
                  usage.applyAsDouble(quantity),
                  LABEL,
                  name,
                  "state",
                  state));
    }
  }
}
