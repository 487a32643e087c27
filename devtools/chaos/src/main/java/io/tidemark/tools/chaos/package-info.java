/**
 * Runs a Jepsen-style chaos test from start to finish: parses the command line, runs the workloads
 * and the nemesis, checks the history, and writes the reports.
 *
 * <p>{@code scripts/chaos} is the entry point; the integration tests run a short version in their
 * own JVM.
 */
@NullMarked
package io.tidemark.tools.chaos;

import org.jspecify.annotations.NullMarked;
