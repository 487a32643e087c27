/**
 * Benchmarks Tidemark against etcd on one machine: starts a cluster of each, runs the same
 * workloads in interleaved pairs, and reports the ratios.
 *
 * <p>Lives here: local processes, the order of the runs, the arithmetic of pairs. Must not live
 * here: the loads themselves ({@code io.tidemark.ctl.bench}). Everything runs on the main thread;
 * only processes started here are ever signalled.
 */
@NullMarked
package io.tidemark.ctl.compare;

import org.jspecify.annotations.NullMarked;
