/**
 * Both ends of the InstallSnapshot RPC: sending chunks, retrying, and fsyncing the chunks that
 * arrive.
 */
@NullMarked
package io.tidemark.raftcore.ratis.snapshot;

import org.jspecify.annotations.NullMarked;
