/**
 * Implements the {@code etcdserverpb.Maintenance} service: status, alarms, defragmentation, hashes,
 * snapshots, leadership transfer and downgrade.
 *
 * <p>Decisions that all members must agree on are made in the state machine, not here. Used only by
 * {@code ServiceWiring}. Callbacks run on event loops and do not block. Each backup has a thread
 * {@code tidemark-<member>-backup}, and hashes share the thread {@code tidemark-<member>-hash}.
 */
@NullMarked
package io.tidemark.server.service.maintenance;

import org.jspecify.annotations.NullMarked;
