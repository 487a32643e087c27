/**
 * Backup and restore: exports a store in etcd's snapshot file format, and creates a new store from
 * such a file.
 *
 * <p>This package maps etcd's buckets to the store's tables using only the public API of {@code
 * mvcc}, and must not depend on Raft, gRPC or RocksDB. Used by {@code server}. It starts no
 * threads; all operations block on disk I/O.
 */
@NullMarked
package io.tidemark.statemachine.backup;

import org.jspecify.annotations.NullMarked;
