/**
 * Fixes for the safety, liveness and speed of stock Ratis that depend on its private members. They
 * hold for the pinned Ratis version only.
 */
@NullMarked
package io.tidemark.raftcore.ratis.workaround;

import org.jspecify.annotations.NullMarked;
