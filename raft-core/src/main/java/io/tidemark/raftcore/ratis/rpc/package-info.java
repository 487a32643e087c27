/** Builds and sends Ratis's messages, and keeps the fence between terms. */
@NullMarked
package io.tidemark.raftcore.ratis.rpc;

import org.jspecify.annotations.NullMarked;
