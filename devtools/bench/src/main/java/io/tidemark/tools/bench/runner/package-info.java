/**
 * The benchmark workloads, their keys and values, and the code that runs them against running
 * servers. The event loops drive the clients; the calling thread waits and samples once a second.
 */
@NullMarked
package io.tidemark.tools.bench.runner;

import org.jspecify.annotations.NullMarked;
