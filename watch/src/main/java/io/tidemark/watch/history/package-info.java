/**
 * The sources of revisions for watchers: an in-memory ring buffer of recent revisions, and the MVCC
 * store for older ones.
 */
@NullMarked
package io.tidemark.watch.history;

import org.jspecify.annotations.NullMarked;
