/**
 * The {@code etcdserverpb.Lease} service: grant, revoke, time to live and keep-alive streams.
 *
 * <p>Decides nothing about leases but their ids and the least time to live, which both go into the
 * command. Event loops and the replica's completion thread run it; nothing here blocks.
 */
@NullMarked
package io.tidemark.server.service.lease;

import org.jspecify.annotations.NullMarked;
