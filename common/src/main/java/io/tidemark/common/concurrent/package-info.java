/** Creates the threads and timers of a member, and ends chains of futures. */
@NullMarked
package io.tidemark.common.concurrent;

import org.jspecify.annotations.NullMarked;
