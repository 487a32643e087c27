/**
 * Implements the {@code etcdserverpb.Cluster} service, which lists, adds, updates, promotes and
 * removes members.
 *
 * <p>Decisions that all members must agree on are made in the state machine, not here. Used only by
 * {@code ServiceWiring}. Callbacks run on event loops and do not block.
 */
@NullMarked
package io.tidemark.server.service.cluster;

import org.jspecify.annotations.NullMarked;
