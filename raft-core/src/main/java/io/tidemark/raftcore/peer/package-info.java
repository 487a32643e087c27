/**
 * The RPCs that members exchange in addition to Ratis's own, on the same peer port.
 *
 * <p>They are defined in {@code peer.proto} of the {@code api} module, and run on Ratis's shaded
 * gRPC. Handlers run on gRPC threads and must not block.
 */
@NullMarked
package io.tidemark.raftcore.peer;

import org.jspecify.annotations.NullMarked;
