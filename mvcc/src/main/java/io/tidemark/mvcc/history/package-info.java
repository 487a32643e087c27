/**
 * Reads of the revision history: event replay for watchers, the versions of one key, the records of
 * a backup, and the hash of the store at a revision.
 */
@NullMarked
package io.tidemark.mvcc.history;

import org.jspecify.annotations.NullMarked;
