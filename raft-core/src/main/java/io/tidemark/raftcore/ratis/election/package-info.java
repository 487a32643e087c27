/**
 * Elections and leadership changes: durable votes, pre-vote throttling, CheckQuorum and leadership
 * transfer.
 */
@NullMarked
package io.tidemark.raftcore.ratis.election;

import org.jspecify.annotations.NullMarked;
