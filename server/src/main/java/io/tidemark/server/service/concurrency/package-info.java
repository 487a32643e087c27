/**
 * Implements the {@code v3lockpb.Lock} and {@code v3electionpb.Election} services with keys
 * attached to leases, like etcd's client-side {@code concurrency} package.
 *
 * <p>The services use only reads, writes and watches that a client could also issue. A waiting call
 * does not occupy a thread; the watch dispatcher and the read threads drive it.
 */
@NullMarked
package io.tidemark.server.service.concurrency;

import org.jspecify.annotations.NullMarked;
