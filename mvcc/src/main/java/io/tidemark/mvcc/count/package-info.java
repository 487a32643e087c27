/**
 * The count index, which gives the number of keys in a range without scanning it: key counts per
 * bucket, and the list of the keys that were created or deleted. Both are written with the entry.
 * See docs/adr/0004-storage-layout.md.
 */
@NullMarked
package io.tidemark.mvcc.count;

import org.jspecify.annotations.NullMarked;
