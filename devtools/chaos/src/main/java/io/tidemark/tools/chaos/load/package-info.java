/**
 * Fault-tolerant workloads that record their histories: each member's event log, watches, locks,
 * leases, compactions, backups and membership changes. The key-value workload is in {@code
 * history}.
 *
 * <p>Each workload has its own threads and is started and stopped once. The {@code checker} package
 * checks the recorded histories afterwards.
 */
@NullMarked
package io.tidemark.tools.chaos.load;

import org.jspecify.annotations.NullMarked;
