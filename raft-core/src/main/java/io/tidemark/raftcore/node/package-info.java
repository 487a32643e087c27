/** The entry points of the module: the log of a running member, and that of a stopped one. */
@NullMarked
package io.tidemark.raftcore.node;

import org.jspecify.annotations.NullMarked;
