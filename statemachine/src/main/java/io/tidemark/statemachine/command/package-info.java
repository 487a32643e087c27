/**
 * The commands that a Raft log entry carries, their results, and their binary encoding as specified
 * in {@code docs/internals/format.md}. All types are immutable or stateless.
 */
@NullMarked
package io.tidemark.statemachine.command;

import org.jspecify.annotations.NullMarked;
