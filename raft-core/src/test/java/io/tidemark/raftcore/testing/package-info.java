/** Fixtures for tests of the replicated log, with a toy state machine in place of a member. */
@NullMarked
package io.tidemark.raftcore.testing;

import org.jspecify.annotations.NullMarked;
