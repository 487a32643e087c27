/**
 * Changes the members of the cluster: validates and proposes changes, promotes learners and detects
 * this member's removal. Stateful classes run on the timer thread.
 */
@NullMarked
package io.tidemark.member.membership;

import org.jspecify.annotations.NullMarked;
