/**
 * The quotas of prefixes: their limits, their usage, and which writes they admit.
 *
 * <p>Applying a change adds it to the usage of its prefix. What a prefix held before it got its
 * quota, and what a compaction frees, only a scan can tell. The leader runs that scan beside the
 * writes and proposes the result, so all members reject the same writes.
 */
@NullMarked
package io.tidemark.statemachine.quota;

import org.jspecify.annotations.NullMarked;
