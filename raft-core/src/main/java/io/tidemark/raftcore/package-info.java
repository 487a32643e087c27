/**
 * A replicated log, which knows bytes, indexes and member IDs. This package declares the Raft
 * configuration, what the log needs from its application, and the views that it hands out; {@code
 * node.ReplicatedLog} is the entry point. This is the only module that may import {@code
 * org.apache.ratis}.
 */
@NullMarked
package io.tidemark.raftcore;

import org.jspecify.annotations.NullMarked;
