/**
 * Implements the {@code etcdserverpb.KV} service. Reads are served from a snapshot of the store,
 * and writes are proposed to Raft.
 *
 * <p>Decisions that all members must agree on are made in the state machine, not here. Used only by
 * {@code ServiceWiring}. Callbacks run on event loops and do not block.
 */
@NullMarked
package io.tidemark.server.service.kv;

import org.jspecify.annotations.NullMarked;
