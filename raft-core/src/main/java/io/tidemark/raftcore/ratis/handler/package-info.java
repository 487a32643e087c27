/**
 * The handlers of incoming Raft RPCs: one each for AppendEntries, RequestVote and InstallSnapshot.
 * A handler validates a request, passes it to Ratis's gRPC service, and corrects the response.
 */
@NullMarked
package io.tidemark.raftcore.ratis.handler;

import org.jspecify.annotations.NullMarked;
