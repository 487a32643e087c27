/**
 * Runs Tidemark clusters inside the test's JVM, without containers. Start with {@link
 * io.tidemark.testkit.TidemarkCluster#builder} or, for JUnit, {@link
 * io.tidemark.testkit.TidemarkClusterExtension}.
 *
 * <p>The test that creates a cluster owns it and must close it. This module depends on {@code
 * server}. It must not contain Tidemark's own test cases or checkers, which belong in {@code
 * it-tests} and {@code chaos}.
 */
@NullMarked
package io.tidemark.testkit;

import org.jspecify.annotations.NullMarked;
