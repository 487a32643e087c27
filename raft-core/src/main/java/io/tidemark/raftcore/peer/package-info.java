/**
 * Unary RPCs between members, on the port of Ratis's own messages: forwarded proposals, ReadIndex,
 * and those that the application adds. They are defined in {@code peer.proto} of the {@code api}
 * module.
 */
@NullMarked
package io.tidemark.raftcore.peer;

import org.jspecify.annotations.NullMarked;
