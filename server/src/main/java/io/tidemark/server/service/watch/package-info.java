/**
 * The {@code etcdserverpb.Watch} service: connects each gRPC stream to a watch stream of the store
 * and applies backpressure to its responses.
 *
 * <p>Decides nothing that members have to agree on. {@code Member} is the only user. Callbacks run
 * on event loops and don't block.
 */
@NullMarked
package io.tidemark.server.service.watch;

import org.jspecify.annotations.NullMarked;
