/** Helpers that build, inspect, compress and log Ratis's messages, and the fence between terms. */
@NullMarked
package io.tidemark.raftcore.ratis.rpc;

import org.jspecify.annotations.NullMarked;
