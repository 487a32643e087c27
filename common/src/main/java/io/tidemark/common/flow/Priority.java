package io.tidemark.common.flow;

import java.util.Locale;

/**
 * The priority of a request or a watcher. While several priorities have work queued, each is served
 * in proportion to its weight, so none starves.
 */
public enum Priority {
  HIGH(16),
  NORMAL(4),
  LOW(1);

  private final int weight;

  Priority(int weight) {
    this.weight = weight;
  }

  /**
   * Parses {@code high}, {@code normal} or {@code low}.
   *
   * @throws IllegalArgumentException for any other text, with a message that lists the valid values
   */
  public static Priority parse(String text) {
    for (Priority priority : values()) {
      if (priority.toString().equals(text)) {
        return priority;
      }
    }
    throw new IllegalArgumentException("the valid values are high, normal and low");
  }

  /** Returns 16, 4 or 1. */
  public int weight() {
    return weight;
  }

  /** Returns the lower of this priority and another. */
  public Priority atMost(Priority limit) {
    return weight <= limit.weight ? this : limit;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
