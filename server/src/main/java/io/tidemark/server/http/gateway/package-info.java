/**
 * The JSON gateway under {@code /v3/}, which translates HTTP requests into calls of the gRPC
 * handlers, as grpc-gateway does.
 *
 * <p>No service logic and no transport; {@code Member} is the only user. Calls live on the event
 * loop of their connection; large replies are turned into JSON on a read thread.
 */
@NullMarked
package io.tidemark.server.http.gateway;

import org.jspecify.annotations.NullMarked;
