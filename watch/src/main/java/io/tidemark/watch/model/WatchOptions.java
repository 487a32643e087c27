package io.tidemark.watch.model;

import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.Priority;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The options of a watcher that etcd does not have. Use {@link #of}, so that all watchers with
 * equal options share one instance.
 *
 * @param priority the watcher's share of the catch-up threads
 * @param coalesce whether the watcher gets only the newest event of each key while it is behind
 * @param keysOnly whether events omit the value and the previous value
 */
public record WatchOptions(Priority priority, boolean coalesce, boolean keysOnly) {
  private static final Map<WatchOptions, WatchOptions> INSTANCES = new ConcurrentHashMap<>();

  /** The options of a watcher that behaves as in etcd. */
  public static final WatchOptions DEFAULT = of(ClientOptions.NONE);

  /** Returns the shared instance for a client's options. Thread-safe. */
  public static WatchOptions of(ClientOptions options) {
    return INSTANCES.computeIfAbsent(
        new WatchOptions(options.priorityOrDefault(), options.coalesce(), options.keysOnly()),
        Function.identity());
  }
}
