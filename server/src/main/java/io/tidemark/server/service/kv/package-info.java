/**
 * The {@code etcdserverpb.KV} service: reads are served from a snapshot of the store, and writes
 * are proposed to Raft.
 *
 * <p>Decides nothing that members have to agree on. {@code Member} is the only user. Callbacks run
 * on event loops and don't block.
 */
@NullMarked
package io.tidemark.server.service.kv;

import org.jspecify.annotations.NullMarked;
