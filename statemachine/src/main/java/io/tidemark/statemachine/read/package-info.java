/**
 * Serves Range, RangeStream and read-only Txn requests from a read view of the store, without going
 * through the log. Reads block on disk, so they must not run on an event loop.
 */
@NullMarked
package io.tidemark.statemachine.read;

import org.jspecify.annotations.NullMarked;
