/**
 * The count index, which gives the number of keys in a range without scanning it: key counts per
 * bucket, and rollups of key creations and deletions per revision interval. Buckets are written on
 * the apply thread, rollups on a background thread. See docs/adr/0004-storage-layout.md.
 */
@NullMarked
package io.tidemark.mvcc.count;

import org.jspecify.annotations.NullMarked;
