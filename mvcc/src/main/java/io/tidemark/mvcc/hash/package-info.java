/**
 * The hash of the store's logical content at a revision, used by {@code HashKV} and by corruption
 * checks.
 */
@NullMarked
package io.tidemark.mvcc.hash;

import org.jspecify.annotations.NullMarked;
