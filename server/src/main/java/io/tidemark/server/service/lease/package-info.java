/**
 * Implements the {@code etcdserverpb.Lease} service: grant, revoke, time to live and keep-alive
 * streams.
 *
 * <p>This package only chooses lease IDs and enforces the minimum TTL, and both values are part of
 * the proposed command. Its code runs on event loops and on the replica's completion thread, and
 * does not block.
 */
@NullMarked
package io.tidemark.server.service.lease;

import org.jspecify.annotations.NullMarked;
