/**
 * The files of a member's data directory: member and cluster IDs, peer lists, incarnation and the
 * {@code --wal-dir} link, and the checks made when they are opened. Methods block on disk I/O.
 */
@NullMarked
package io.tidemark.raftcore.datadir;

import org.jspecify.annotations.NullMarked;
