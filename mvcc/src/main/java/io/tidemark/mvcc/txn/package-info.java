/**
 * The internals of a write transaction: uncommitted writes overlaid on the store, and their
 * encoding as one RocksDB write batch. Confined to the writing thread.
 */
@NullMarked
package io.tidemark.mvcc.txn;

import org.jspecify.annotations.NullMarked;
