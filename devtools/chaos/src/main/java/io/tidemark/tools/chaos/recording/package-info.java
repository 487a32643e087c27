/**
 * Records watch streams: the requests, and every response with its arrival time.
 *
 * <p>The recorders are thread-safe and the recordings are immutable. This package does not check
 * the responses.
 */
@NullMarked
package io.tidemark.tools.chaos.recording;

import org.jspecify.annotations.NullMarked;
