package io.tidemark.tools.compare;

/**
 * One row of a table of results.
 *
 * @param table the heading of the table
 */
record Measure(String table, String title, String unit, boolean higherIsBetter) {
  /** Returns a measure of which less is better, such as a time. */
  static Measure cost(String table, String title, String unit) {
    return new Measure(table, title, unit, false);
  }

  /** Returns a measure in operations per second. */
  static Measure rate(String table, String title) {
    return new Measure(table, title, "", true);
  }
}
