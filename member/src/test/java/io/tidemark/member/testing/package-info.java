/** Fixtures for tests that run real members in one JVM. */
@NullMarked
package io.tidemark.member.testing;

import org.jspecify.annotations.NullMarked;
