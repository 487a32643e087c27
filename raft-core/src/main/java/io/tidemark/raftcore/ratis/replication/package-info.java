/**
 * Log replication: the leader's appenders and AppendEntries streams, the match index that followers
 * acknowledge, and the state of the leadership.
 */
@NullMarked
package io.tidemark.raftcore.ratis.replication;

import org.jspecify.annotations.NullMarked;
