/** The Raft configuration, and the operations that change it. */
@NullMarked
package io.tidemark.raftcore.configuration;

import org.jspecify.annotations.NullMarked;
