/**
 * The Raft configuration: its entries in the log, which of them is in effect, and how a leader
 * changes it. See ADR 8.
 */
@NullMarked
package io.tidemark.raftcore.ratis.configuration;

import org.jspecify.annotations.NullMarked;
