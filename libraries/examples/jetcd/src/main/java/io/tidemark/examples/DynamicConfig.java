package io.tidemark.examples;

import static io.tidemark.examples.JetcdSupport.await;
import static io.tidemark.examples.JetcdSupport.bytes;
import static io.tidemark.examples.JetcdSupport.text;

import io.etcd.jetcd.Client;
import io.tidemark.jetcd.cache.ListWatchCache;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Live configuration backed by a key prefix. Readers always see the complete state at one revision,
 * never part of a transaction.
 *
 * <p>Thread-safe. Listeners run on the cache's thread.
 */
public final class DynamicConfig implements AutoCloseable {
  private final ListWatchCache cache;

  /**
   * Loads the settings under {@code prefix} and starts watching them. Blocks until they are loaded.
   */
  public DynamicConfig(Client client, String prefix) {
    this.cache = ListWatchCache.builder(client, bytes(prefix)).build();
    await(cache.synced());
  }

  /** Returns a copy of all settings. The keys include the prefix. */
  public Map<String, String> all() {
    Map<String, String> settings = new TreeMap<>();
    cache
        .snapshot()
        .entries()
        .forEach((key, entry) -> settings.put(text(key), text(entry.getValue())));
    return settings;
  }

  /** Calls the listener with the current settings, and again after later changes. */
  public void addListener(Consumer<Map<String, String>> listener) {
    cache.addListener(changedKeys -> listener.accept(all()));
  }

  @Override
  public void close() {
    cache.close();
  }
}
