/** Divides the memory of a member among its caches and queues. */
@NullMarked
package io.tidemark.common.memory;

import org.jspecify.annotations.NullMarked;
