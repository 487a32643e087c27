/**
 * Implements the gRPC services KV, Cluster, Health and Console. Each larger service has a package
 * below this one.
 *
 * <p>Decisions that all members must agree on are made in the state machine, not here. Callbacks
 * run on event loops and do not block.
 */
@NullMarked
package io.tidemark.server.service;

import org.jspecify.annotations.NullMarked;
