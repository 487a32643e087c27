/**
 * Periodic checks that log elections, missing leader heartbeats and unreachable peers, on the
 * member's timer thread, and the check of free disk space, on its own thread.
 */
@NullMarked
package io.tidemark.raftcore.monitor;

import org.jspecify.annotations.NullMarked;
