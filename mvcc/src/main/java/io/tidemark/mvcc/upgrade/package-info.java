/** Checks the storage format version when a store opens, and upgrades older formats. */
@NullMarked
package io.tidemark.mvcc.upgrade;

import org.jspecify.annotations.NullMarked;
