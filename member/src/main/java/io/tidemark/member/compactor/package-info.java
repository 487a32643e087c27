/**
 * Auto-compaction in etcd's periodic and revision modes: decides when the leader proposes a
 * compaction, and at which revision. Runs on the member's timer thread.
 */
@NullMarked
package io.tidemark.member.compactor;

import org.jspecify.annotations.NullMarked;
