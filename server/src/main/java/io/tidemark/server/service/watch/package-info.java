/**
 * Implements the {@code etcdserverpb.Watch} service: connects each gRPC stream to a watch stream of
 * the store and applies backpressure to its responses.
 *
 * <p>All state in this package is local to the member. Used only by {@code ServiceWiring}.
 * Callbacks run on event loops and do not block.
 */
@NullMarked
package io.tidemark.server.service.watch;

import org.jspecify.annotations.NullMarked;
