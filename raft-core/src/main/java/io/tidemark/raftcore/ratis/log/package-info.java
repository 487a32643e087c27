/**
 * The Raft log on disk: recovery at startup, repair of torn writes, the durable index and purging.
 */
@NullMarked
package io.tidemark.raftcore.ratis.log;

import org.jspecify.annotations.NullMarked;
