package io.tidemark.values;

import java.io.IOException;

/** Limits the size and the depth of the {@link Node}s of one value. Not thread-safe. */
final class ParseBudget {
  static final int MAX_NODES = 50_000;
  private static final int MAX_DEPTH = 64;

  /** A node with its name, or a line, takes about this much heap. */
  static final int NODE_BYTES = 160;

  private final Meter meter;
  private int nodes;

  ParseBudget(Meter meter) {
    this.meter = meter;
  }

  /**
   * Counts a node.
   *
   * @throws IOException if the value is too large to be shown by field
   */
  void charge(int depth) throws IOException {
    if (++nodes > MAX_NODES || depth > MAX_DEPTH) {
      throw new IOException("too many fields");
    }
    meter.reserveHeap(NODE_BYTES);
    meter.work(1);
  }
}
