/**
 * Workarounds for safety, liveness and performance problems in Ratis. They depend on Ratis's
 * private methods and fields, and are valid only for the pinned Ratis version.
 */
@NullMarked
package io.tidemark.raftcore.ratis.workaround;

import org.jspecify.annotations.NullMarked;
