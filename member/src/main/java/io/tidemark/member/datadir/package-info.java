/**
 * Reads, writes and validates the metadata in a member's data directory: member and cluster IDs,
 * member lists, the incarnation number and the {@code --wal-dir} link. Methods block on disk I/O.
 */
@NullMarked
package io.tidemark.member.datadir;

import org.jspecify.annotations.NullMarked;
