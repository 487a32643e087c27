/** The entry point of the module: one member's end of the replicated log. */
@NullMarked
package io.tidemark.raftcore.node;

import org.jspecify.annotations.NullMarked;
