/**
 * The value types and exceptions of the store's API: key ranges, range queries and their results,
 * changes and limits. The value types are immutable.
 */
@NullMarked
package io.tidemark.mvcc.model;

import org.jspecify.annotations.NullMarked;
