/**
 * The member's current MVCC store, and its replacement by a snapshot. Writes are confined to the
 * apply thread; reads may come from any thread.
 */
@NullMarked
package io.tidemark.member.store;

import org.jspecify.annotations.NullMarked;
