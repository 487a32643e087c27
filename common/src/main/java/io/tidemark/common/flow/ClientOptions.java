package io.tidemark.common.flow;

import org.jspecify.annotations.Nullable;

/**
 * The options that a client requests with gRPC metadata.
 *
 * @param priority the priority of requests and watchers; null if the client requests none
 * @param coalesce whether a watcher that is behind gets only the newest event of each key
 * @param keysOnly whether watch events omit values
 */
public record ClientOptions(@Nullable Priority priority, boolean coalesce, boolean keysOnly) {
  public static final ClientOptions NONE = new ClientOptions(null, false, false);

  public static final String PRIORITY_HEADER = "tidemark-priority";
  public static final String COALESCE_HEADER = "tidemark-watch-coalesce";
  public static final String KEYS_ONLY_HEADER = "tidemark-watch-keys-only";

  public Priority priorityOrDefault() {
    return priority != null ? priority : Priority.NORMAL;
  }

  /** Returns these options with a priority that does not exceed a limit. */
  public ClientOptions atMost(Priority limit) {
    return new ClientOptions(priorityOrDefault().atMost(limit), coalesce, keysOnly);
  }
}
