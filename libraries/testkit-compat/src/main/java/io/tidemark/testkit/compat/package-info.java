/**
 * Classes with the names and methods of those in {@code jetcd-test} and {@code jetcd-launcher},
 * which run the test kit instead of an etcd image. An existing test only changes its imports.
 *
 * <p>This is a module of its own because it extends the application's gRPC and Testcontainers,
 * which the shaded test kit does not see.
 */
@NullMarked
package io.tidemark.testkit.compat;

import org.jspecify.annotations.NullMarked;
