package io.tidemark.api.flow;

import org.jspecify.annotations.Nullable;

/**
 * The options that a client requests with gRPC metadata, or that a policy sets. Null means that an
 * option is not set.
 *
 * @param priority the priority of requests and watchers; {@code normal} if not set
 * @param coalesce whether a watcher that is behind gets only the newest event of each key
 * @param keysOnly whether watch events omit values
 */
public record ClientOptions(
    @Nullable Priority priority, @Nullable Boolean coalesce, @Nullable Boolean keysOnly) {
  public static final ClientOptions NONE = new ClientOptions(null, null, null);

  public static final String PRIORITY_HEADER = "tidemark-priority";
  public static final String COALESCE_HEADER = "tidemark-watch-coalesce";
  public static final String KEYS_ONLY_HEADER = "tidemark-watch-keys-only";

  /** Returns these options, with those that are not set taken from {@code defaults}. */
  public ClientOptions orElse(ClientOptions defaults) {
    return new ClientOptions(
        priority != null ? priority : defaults.priority,
        coalesce != null ? coalesce : defaults.coalesce,
        keysOnly != null ? keysOnly : defaults.keysOnly);
  }

  public Priority priorityOrDefault() {
    return priority != null ? priority : Priority.NORMAL;
  }
}
