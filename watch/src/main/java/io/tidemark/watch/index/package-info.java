/**
 * Matches the events of a revision to watchers, by a sorted map of single keys and an interval tree
 * of key ranges, as etcd's {@code watcherGroup} does. Nothing here is thread-safe; each instance is
 * used by one thread at a time.
 */
@NullMarked
package io.tidemark.watch.index;

import org.jspecify.annotations.NullMarked;
