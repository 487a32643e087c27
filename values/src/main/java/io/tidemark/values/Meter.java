package io.tidemark.values;

/**
 * Is told what {@link Values} is about to use. An exception that a method throws ends the work, and
 * reaches the caller of {@code Values}.
 */
public interface Meter {
  /** For a caller that sets no limits. */
  Meter NONE = new Meter() {};

  /** Receives an estimate, in bytes, of a part of the heap. */
  default void reserveHeap(long bytes) {}

  /** Receives a number of small steps, such as nodes read or lines compared. */
  default void work(long steps) {}
}
