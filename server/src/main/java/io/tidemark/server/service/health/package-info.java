/**
 * Implements the standard {@code grpc.health.v1.Health} service.
 *
 * <p>The status is local to the member and is not replicated. Used only by {@code Member} and
 * {@code ServiceWiring}. Callbacks run on event loops and do not block.
 */
@NullMarked
package io.tidemark.server.service.health;

import org.jspecify.annotations.NullMarked;
