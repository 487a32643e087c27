/**
 * The send queue of a watch stream: control and event lanes, round-robin scheduling of watchers,
 * progress barriers, and the memory budget that all streams share. The dispatcher fills a queue and
 * the transport polls it, both on the stream's event loop.
 */
@NullMarked
package io.tidemark.watch.queue;

import org.jspecify.annotations.NullMarked;
