/** The position in the Raft log on which the log and the store agree. */
@NullMarked
package io.tidemark.common.log;

import org.jspecify.annotations.NullMarked;
