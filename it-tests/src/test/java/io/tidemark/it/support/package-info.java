/**
 * Shared support code for the integration tests: JUnit extensions, assertions and runners for
 * external tools.
 */
@NullMarked
package io.tidemark.it.support;

import org.jspecify.annotations.NullMarked;
