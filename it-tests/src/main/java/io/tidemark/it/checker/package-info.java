/**
 * The recording of a chaos run, its file format, and the checkers of keys, watches, locks, leases
 * and final member state.
 *
 * <p>Judges are pure. Used by tests and by {@code scripts/chaos}.
 */
@NullMarked
package io.tidemark.it.checker;

import org.jspecify.annotations.NullMarked;
