/**
 * Opens and validates a member's data directory: its metadata record, the store, the Raft log and
 * the {@code --wal-dir} link. Methods block on disk I/O.
 */
@NullMarked
package io.tidemark.member.datadir;

import org.jspecify.annotations.NullMarked;
