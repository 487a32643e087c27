/**
 * Benchmarks Tidemark against etcd on one machine: starts a cluster of each, runs the same loads in
 * interleaved pairs, and reports the ratios.
 *
 * <p>This package manages the clusters, the order of the runs and the statistics. The loads come
 * from etcd's {@code benchmark}, and where that lacks one, from {@code devtools/compareload}.
 * Everything runs on the main thread, and only processes that this package started are signaled.
 */
@NullMarked
package io.tidemark.tools.compare;

import org.jspecify.annotations.NullMarked;
