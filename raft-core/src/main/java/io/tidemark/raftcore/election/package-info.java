/**
 * Decides elections and the configuration in force, as a function from events to actions. Nothing
 * here has a thread, a lock, a clock or a random source of its own, so a simulation can run it.
 */
@NullMarked
package io.tidemark.raftcore.election;

import org.jspecify.annotations.NullMarked;
