/** Test fixtures that run a member, or its services, inside the test's JVM. */
@NullMarked
package io.tidemark.server.testing;

import org.jspecify.annotations.NullMarked;
