/**
 * Helpers that build and inspect Ratis's messages, and the server interceptors that apply to all
 * kinds of Raft messages.
 */
@NullMarked
package io.tidemark.raftcore.ratis.rpc;

import org.jspecify.annotations.NullMarked;
