/**
 * Periodic checks that log elections, missing leader heartbeats and unreachable peers. All run on
 * the member's timer thread.
 */
@NullMarked
package io.tidemark.raftcore.monitor;

import org.jspecify.annotations.NullMarked;
