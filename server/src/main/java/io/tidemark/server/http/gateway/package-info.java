/**
 * The JSON gateway under {@code /v3/}, which translates HTTP requests into calls of the gRPC
 * handlers, as grpc-gateway does.
 *
 * <p>This package contains no service logic and no transport code, and only {@code HttpWiring} uses
 * it. Calls run on the event loop of their connection; large responses are encoded to JSON on a
 * read executor.
 */
@NullMarked
package io.tidemark.server.http.gateway;

import org.jspecify.annotations.NullMarked;
