/** The read path: point lookups, range queries and key counts at the current or a past revision. */
@NullMarked
package io.tidemark.mvcc.read;

import org.jspecify.annotations.NullMarked;
