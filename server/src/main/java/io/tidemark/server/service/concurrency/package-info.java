/**
 * The {@code v3lockpb.Lock} and {@code v3electionpb.Election} services, built from keys attached to
 * leases like etcd's client-side concurrency package.
 *
 * <p>Over the member's own reads, writes and watches; knows nothing that a client could not do. A
 * caller that waits takes no thread: the watch dispatcher and the read threads move it on.
 */
@NullMarked
package io.tidemark.server.service.concurrency;

import org.jspecify.annotations.NullMarked;
