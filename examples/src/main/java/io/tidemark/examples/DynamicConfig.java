package io.tidemark.examples;

import io.etcd.jetcd.Client;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Live configuration backed by a key prefix. Readers always see the complete state at one revision,
 * never part of a transaction.
 *
 * <p>Thread-safe. Listeners run on the jetcd client's thread and must not block.
 */
public final class DynamicConfig implements AutoCloseable {
  private final CopyOnWriteArrayList<Consumer<Map<String, String>>> listeners =
      new CopyOnWriteArrayList<>();
  private final ListWatchCache cache;

  /**
   * Loads the settings under {@code prefix} and starts watching them. Blocks until they are loaded.
   */
  public DynamicConfig(Client client, String prefix) {
    this.cache = new ListWatchCache(client, prefix, this::notifyListeners);
  }

  /** Returns a copy of all settings. The keys include the prefix. */
  public Map<String, String> all() {
    return cache.contents();
  }

  /** Calls the listener with the current settings, and again after later changes. */
  public void addListener(Consumer<Map<String, String>> listener) {
    listeners.add(listener);
    listener.accept(all());
  }

  private void notifyListeners() {
    if (!listeners.isEmpty()) {
      Map<String, String> now = all();
      listeners.forEach(listener -> listener.accept(now));
    }
  }

  @Override
  public void close() {
    cache.close();
  }
}
