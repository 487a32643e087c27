/**
 * gRPC calls on serialized messages: the method registry, marshallers, responses, status codes, and
 * call metrics.
 *
 * <p>No service logic. Used by the service packages. Callbacks run on event loops unless said
 * otherwise.
 */
@NullMarked
package io.tidemark.server.rpc;

import org.jspecify.annotations.NullMarked;
