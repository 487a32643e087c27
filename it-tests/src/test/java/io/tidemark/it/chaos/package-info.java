/**
 * Fault-injection tests that kill, pause and partition members and check the resulting histories.
 */
@NullMarked
package io.tidemark.it.chaos;

import org.jspecify.annotations.NullMarked;
