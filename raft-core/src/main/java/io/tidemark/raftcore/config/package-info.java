/** The immutable settings of a node: IDs, addresses, timeouts and size limits. */
@NullMarked
package io.tidemark.raftcore.config;

import org.jspecify.annotations.NullMarked;
