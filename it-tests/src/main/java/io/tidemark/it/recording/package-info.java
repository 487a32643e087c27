/**
 * Recordings of watch streams: the requests, and every response with its arrival time.
 *
 * <p>Recording is thread-safe; a tape is immutable. Says nothing about what a right answer is. Used
 * by tests.
 */
@NullMarked
package io.tidemark.it.recording;

import org.jspecify.annotations.NullMarked;
