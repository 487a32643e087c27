/**
 * The parts that the reports of the benchmarks and of the chaos test share: summary statistics and
 * JSON numbers. No class here is thread-safe or does I/O.
 */
@NullMarked
package io.tidemark.tools.report;

import org.jspecify.annotations.NullMarked;
