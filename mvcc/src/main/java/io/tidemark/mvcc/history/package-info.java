/**
 * Reads of the revision history: event replay for watchers, the versions of one key, and the
 * records of a backup.
 */
@NullMarked
package io.tidemark.mvcc.history;

import org.jspecify.annotations.NullMarked;
