/**
 * Records histories of key-value operations and checks them for linearizability against the store's
 * event log.
 *
 * <p>Every response carries a revision, so the checker replays a history in revision order instead
 * of searching for a linearization. The checker is a pure function, and recording is thread-safe.
 */
@NullMarked
package io.tidemark.tools.chaos.history;

import org.jspecify.annotations.NullMarked;
