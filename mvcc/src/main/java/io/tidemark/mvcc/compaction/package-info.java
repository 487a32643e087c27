/**
 * Physical compaction: deletes compacted history in batches, then reclaims the disk space with a
 * manual RocksDB compaction. Runs on two background threads.
 */
@NullMarked
package io.tidemark.mvcc.compaction;

import org.jspecify.annotations.NullMarked;
