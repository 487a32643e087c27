/**
 * Provides the gRPC layer for serialized messages: the method registry, marshallers, responders,
 * status codes, call metrics and tracing.
 *
 * <p>The service packages build on it; it contains no service logic. Callbacks run on event loops
 * unless documented otherwise.
 */
@NullMarked
package io.tidemark.server.rpc;

import org.jspecify.annotations.NullMarked;
