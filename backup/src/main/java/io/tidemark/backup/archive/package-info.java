/**
 * The continuous backup: archives of snapshots and Raft log segments in an object store, how the
 * leader writes them, and how they are restored to a revision or a time.
 */
@NullMarked
package io.tidemark.backup.archive;

import org.jspecify.annotations.NullMarked;
