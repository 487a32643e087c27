/** Immutable descriptions of the benchmark workloads and of the keys and values that they use. */
@NullMarked
package io.tidemark.tools.bench.workload;

import org.jspecify.annotations.NullMarked;
