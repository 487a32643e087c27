/**
 * The types that the watch module exchanges with its callers: requests, responses, encoded events,
 * limits, statistics and the authorization callback. All values are immutable.
 */
@NullMarked
package io.tidemark.watch.model;

import org.jspecify.annotations.NullMarked;
