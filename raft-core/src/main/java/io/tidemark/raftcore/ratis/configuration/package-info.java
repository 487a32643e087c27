/** The configuration entries of the Raft log. See ADR 8. */
@NullMarked
package io.tidemark.raftcore.ratis.configuration;

import org.jspecify.annotations.NullMarked;
