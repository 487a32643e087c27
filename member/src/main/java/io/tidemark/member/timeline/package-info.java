/**
 * Keeps clusters with the same flags apart: the initial members agree on a random timeline, and a
 * member stops if its data directory is on another timeline than its cluster.
 */
@NullMarked
package io.tidemark.member.timeline;

import org.jspecify.annotations.NullMarked;
