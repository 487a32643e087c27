/**
 * The read barrier of linearizable reads: one ReadIndex request for all waiting reads, and the wait
 * until this member has applied that index.
 */
@NullMarked
package io.tidemark.member.read;

import org.jspecify.annotations.NullMarked;
