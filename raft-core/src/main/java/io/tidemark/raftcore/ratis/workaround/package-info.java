/**
 * Workarounds for safety, liveness and performance problems in Ratis. All access to Ratis's private
 * methods and fields lies in this package, and is valid only for the version that {@link
 * io.tidemark.raftcore.ratis.workaround.RatisVersion} requires.
 */
@NullMarked
package io.tidemark.raftcore.ratis.workaround;

import org.jspecify.annotations.NullMarked;
