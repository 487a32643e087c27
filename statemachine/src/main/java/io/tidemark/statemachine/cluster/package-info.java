/**
 * The replicated tables that describe the cluster: its ID and members, and its active alarms.
 *
 * <p>They change only through commands, on the apply thread. The Raft configuration follows the
 * member table. An alarm is proposed by the member that detects its condition.
 */
@NullMarked
package io.tidemark.statemachine.cluster;

import org.jspecify.annotations.NullMarked;
