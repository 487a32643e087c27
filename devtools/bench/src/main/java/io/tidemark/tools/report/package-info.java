/**
 * The parts that the reports of the benchmarks and of the chaos test share: an HTML page, a chart
 * over time, summary statistics and JSON numbers. No class here is thread-safe or does I/O.
 */
@NullMarked
package io.tidemark.tools.report;

import org.jspecify.annotations.NullMarked;
