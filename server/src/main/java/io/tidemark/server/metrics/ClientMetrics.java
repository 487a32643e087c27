package io.tidemark.server.metrics;

import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.flow.Limit;
import java.util.Map;

/** Exports what each group of a {@link ClientRegistry} uses. */
public final class ClientMetrics {
  private static final String LABEL = "client";
  private static final Map<String, Usage> QUANTITIES =
      Map.of(
          "tidemark_client_requests_total", Usage.REQUESTS,
          "tidemark_client_received_bytes_total", Usage.RECEIVED_BYTES,
          "tidemark_client_sent_bytes_total", Usage.SENT_BYTES,
          "tidemark_client_rejections_total", Usage.REJECTIONS,
          "tidemark_client_watch_streams", Usage.WATCH_STREAMS);
  private static final Map<String, Usage> WATCHER_STATES =
      Map.of(
          "synced",
          Usage.SYNCED_WATCHERS,
          "unsynced",
          Usage.UNSYNCED_WATCHERS,
          "victim",
          Usage.VICTIM_WATCHERS);

  private ClientMetrics() {}

  /** Adds the rejections at every limit. They name no client, and start at 0 for the alert. */
  public static void addRejections(Scrape scrape) {
    for (Limit limit : Limit.values()) {
      scrape.add(
          "tidemark_rejections_total",
          (double) ClientAccount.totalRejections(limit),
          "limit",
          limit.label());
    }
  }

  /** Adds the usage of each host, and of each user or of all users together. */
  public static void addTo(Scrape scrape, ClientRegistry clients, boolean namesUsers) {
    for (ClientAccount group :
        namesUsers ? clients.groupTotals() : clients.totalsWithoutUserNames()) {
      String name = group.name();
      QUANTITIES.forEach(
          (metric, usage) -> scrape.add(metric, (double) group.get(usage), LABEL, name));
      scrape.add(
          "tidemark_client_queue_seconds_total", group.get(Usage.QUEUE_NANOS) / 1e9, LABEL, name);
      WATCHER_STATES.forEach((state, usage) ->
          scrape.add(
              "tidemark_client_watchers", (double) group.get(usage), LABEL, name, "state", state));
    }
  }
}
