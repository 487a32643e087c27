/**
 * Minimal test clients for a single member. They never retry, and return responses unmodified and
 * unchecked. {@code Workload} runs such clients on threads of their own.
 *
 * <p>Used by {@code harness}, {@code history} and tests. Callbacks run on gRPC's threads; recorded
 * responses may be read from any thread.
 */
@NullMarked
package io.tidemark.tools.client;

import org.jspecify.annotations.NullMarked;
