/** Fixtures for tests that run real members in one JVM. */
@NullMarked
package io.tidemark.raftcore.testing;

import org.jspecify.annotations.NullMarked;
