/**
 * Schedules the leader's periodic work: auto-compaction, the corruption check, learner promotion
 * and raising the feature level.
 */
@NullMarked
package io.tidemark.member.maintenance;

import org.jspecify.annotations.NullMarked;
