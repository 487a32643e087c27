/**
 * Observes this member and its peers: the status that a member reports, the checks for missing
 * leader heartbeats and unreachable peers, on the member's timer thread, and the check of free disk
 * space, on its own thread.
 */
@NullMarked
package io.tidemark.member.monitor;

import org.jspecify.annotations.NullMarked;
