/**
 * Issues the certificates of test clusters. This package is internal to {@code testkit} and
 * Tidemark's own tests.
 */
@NullMarked
package io.tidemark.testkit.pki;

import org.jspecify.annotations.NullMarked;
