/**
 * The integration test framework: a harness that runs members as real processes, per-link proxies,
 * a nemesis, workloads that record histories, and the checkers for those histories.
 *
 * <p>The tests are under {@code src/test}. No other module may depend on this one. Each recorder
 * and proxy names its own threads.
 */
@NullMarked
package io.tidemark.it;

import org.jspecify.annotations.NullMarked;
