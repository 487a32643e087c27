/**
 * Ratis's messages and calls: helpers that build and inspect them, and the server interceptors that
 * apply to every kind of Raft message.
 */
@NullMarked
package io.tidemark.raftcore.ratis.rpc;

import org.jspecify.annotations.NullMarked;
