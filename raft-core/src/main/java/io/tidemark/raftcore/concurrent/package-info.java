/**
 * Utilities for asynchronous work: chains of futures, and the batching of requests to the leader.
 * Depends on no other package of this module.
 */
@NullMarked
package io.tidemark.raftcore.concurrent;

import org.jspecify.annotations.NullMarked;
