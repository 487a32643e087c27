/**
 * Tests of operator procedures: installation, launchers, membership changes, rolling restarts,
 * probes, logs and disaster recovery.
 */
@NullMarked
package io.tidemark.it.operations;

import org.jspecify.annotations.NullMarked;
