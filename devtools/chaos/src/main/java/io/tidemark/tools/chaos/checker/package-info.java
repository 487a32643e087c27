/**
 * The recording of a chaos run and the checkers for keys, watches, locks, leases and final member
 * state.
 *
 * <p>The checkers are pure functions. Tests and {@code scripts/chaos} use them.
 */
@NullMarked
package io.tidemark.tools.chaos.checker;

import org.jspecify.annotations.NullMarked;
