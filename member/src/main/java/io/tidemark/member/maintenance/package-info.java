/**
 * The leader's periodic work: auto-compaction in etcd's periodic and revision modes, comparing the
 * members' KV hashes to detect corruption, promoting learners and raising the feature level. It
 * runs on the member's timer thread, except for hashing, which has its own.
 */
@NullMarked
package io.tidemark.member.maintenance;

import org.jspecify.annotations.NullMarked;
