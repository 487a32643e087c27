/**
 * The RocksDB backend: options, write batches, iterators, checkpoints, background flushes and their
 * rate limit.
 */
@NullMarked
package io.tidemark.mvcc.rocksdb;

import org.jspecify.annotations.NullMarked;
