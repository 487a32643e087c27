/**
 * A replicated log, which knows bytes, indexes and member IDs. This package declares the Raft
 * configuration and what the log needs from its application; {@code node.ReplicatedLog} is the
 * entry point. This is the only module that may import {@code org.apache.ratis}.
 */
@NullMarked
package io.tidemark.raftcore;

import org.jspecify.annotations.NullMarked;
