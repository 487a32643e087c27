/**
 * Backup and restore: exports a store in etcd's snapshot file format, and creates the data
 * directory of a new cluster's member from such a file.
 *
 * <p>This package maps etcd's buckets to the store's tables using only the public API of {@code
 * mvcc}; {@code member} lays out the data directory. Used by {@code server} and {@code ctl}. It
 * starts no threads; all operations block on disk I/O.
 */
@NullMarked
package io.tidemark.backup;

import org.jspecify.annotations.NullMarked;
