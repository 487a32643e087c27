/**
 * Records latencies and errors in the measurement window of a benchmark, and reports them as text,
 * JSON or HTML.
 */
@NullMarked
package io.tidemark.tools.bench.report;

import org.jspecify.annotations.NullMarked;
