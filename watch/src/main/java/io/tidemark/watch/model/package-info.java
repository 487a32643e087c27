/**
 * The types that the watch module exchanges with its callers: requests, responses, encoded events,
 * limits, statistics and the authorization callback. All values are immutable. The invariant
 * checks, which all packages of the module use, are here too.
 */
@NullMarked
package io.tidemark.watch.model;

import org.jspecify.annotations.NullMarked;
