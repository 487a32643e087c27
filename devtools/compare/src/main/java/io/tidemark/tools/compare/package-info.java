/**
 * Benchmarks Tidemark against etcd on one machine: starts a cluster of each, runs the same
 * workloads in interleaved pairs, and reports the ratios.
 *
 * <p>This package manages the clusters, the order of the runs and the statistics. The workloads
 * themselves are in {@code io.tidemark.tools.bench}. Everything runs on the main thread, and only
 * processes that this package started are ever signaled.
 */
@NullMarked
package io.tidemark.tools.compare;

import org.jspecify.annotations.NullMarked;
