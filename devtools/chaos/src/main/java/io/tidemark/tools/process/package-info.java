/**
 * Runs members and tools as OS processes: starts them, captures their output, and stops, pauses or
 * kills them.
 *
 * <p>This package sends no RPCs. Used by {@code harness} and by tests. Process objects may be used
 * from any thread; each launch has one thread that reads its output.
 */
@NullMarked
package io.tidemark.tools.process;

import org.jspecify.annotations.NullMarked;
