package io.tidemark.jetcd.cache;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KeyValue;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * An in-memory copy of all keys with a prefix. The cache lists the keys at one revision, watches
 * from the next, and lists again if the history that it needs has been compacted, or if the store
 * was restored or replaced. It retries every failure until it is closed, and keeps its last
 * snapshot meanwhile.
 *
 * <p>Thread-safe. No method blocks. Each cache has one daemon thread.
 */
public final class ListWatchCache implements AutoCloseable {

  /**
   * The keys as they were in the store at one revision.
   *
   * @param revision the revision, or 0 before the first list has completed; it decreases only if
   *     the store was restored or replaced
   * @param entries an immutable map in no particular order, whose keys include the prefix
   */
  public record Snapshot(long revision, Map<ByteSequence, KeyValue> entries) {}

  /** Receives the keys that have changed. */
  @FunctionalInterface
  public interface Listener {
    /**
     * Called on the cache's thread, after the change is visible in {@link #snapshot()}. The cache
     * does not advance until this method returns. An exception is logged and otherwise ignored.
     *
     * @param changedKeys the keys that were put or deleted, in one or more revisions
     */
    void onChange(Set<ByteSequence> changedKeys);
  }

  private final CacheState state;

  private ListWatchCache(CacheState state) {
    this.state = state;
  }

  /** Returns a builder for a cache of the keys with a prefix. An empty prefix selects all keys. */
  public static Builder builder(Client client, ByteSequence prefix) {
    return new Builder(client, prefix);
  }

  /**
   * Makes a client ask Tidemark for only the newest event of each key when a watcher is behind.
   * This affects <em>every</em> watch of the client, because jetcd has no metadata per call. etcd
   * ignores the request.
   */
  public static ClientBuilder withCoalescing(ClientBuilder client) {
    return client.header("tidemark-watch-coalesce", "true");
  }

  /**
   * Returns a future that completes after the first list. It fails if the cache is closed first, or
   * on a permanent error, such as a missing permission or a wrong password. The cache retries even
   * then; once it has succeeded, this method returns a completed future. Dependent actions can run
   * on the cache's thread.
   */
  public CompletableFuture<Void> synced() {
    return state.synced();
  }

  /** Returns the latest snapshot, without copying it. */
  public Snapshot snapshot() {
    return state.snapshot();
  }

  /**
   * Adds a listener. Its first call, which follows the first list, has all current keys, even if
   * there are none.
   */
  public void addListener(Listener listener) {
    state.addListener(Objects.requireNonNull(listener));
  }

  /** Returns the latest error while the cache is failing to list or watch. */
  public Optional<Throwable> lastError() {
    return state.lastError();
  }

  /** Stops the cache, without waiting for a listener to return. The client stays open. */
  @Override
  public void close() {
    state.close();
  }

  /** Configures a {@link ListWatchCache}. Not thread-safe. */
  public static final class Builder {
    private final Client client;
    private final ByteSequence prefix;
    private int pageSize = 500;
    private Duration timeout = Duration.ofSeconds(10);

    private Builder(Client client, ByteSequence prefix) {
      this.client = Objects.requireNonNull(client);
      this.prefix = Objects.requireNonNull(prefix);
    }

    /**
     * Sets the number of keys per list request. The default is 500. The cache halves it when a
     * response exceeds the client's maximum message size.
     */
    public Builder pageSize(int pageSize) {
      if (pageSize < 1) {
        throw new IllegalArgumentException("pageSize must be positive: " + pageSize);
      }
      this.pageSize = pageSize;
      return this;
    }

    /**
     * Sets how long a list request or the watch may stay without a response before the cache
     * replaces it. The default is 10 seconds. After half of this time, the cache requests a
     * progress notification. After a fifth, it also sends a list request to the next endpoint.
     */
    public Builder timeout(Duration timeout) {
      if (timeout.isNegative() || timeout.isZero()) {
        throw new IllegalArgumentException("timeout must be positive: " + timeout);
      }
      this.timeout = timeout;
      return this;
    }

    /** Starts a cache in the background. */
    public ListWatchCache build() {
      CacheState state = new CacheState();
      Thread thread =
          new Thread(
              new Reflector(client, prefix, state, pageSize, timeout), "jetcd-cache-" + prefix);
      thread.setDaemon(true);
      thread.start();
      return new ListWatchCache(state);
    }
  }
}
