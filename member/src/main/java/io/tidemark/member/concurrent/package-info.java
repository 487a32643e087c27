/** A member's threads, and the batching of its requests to the leader. */
@NullMarked
package io.tidemark.member.concurrent;

import org.jspecify.annotations.NullMarked;
