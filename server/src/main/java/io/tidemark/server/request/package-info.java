/**
 * Implements the request path that all gRPC services share: require-leader, authorization and quota
 * checks, linearizable reads, proposals and response headers.
 *
 * <p>This package contains no service-specific logic and no transport code. {@code ServiceWiring}
 * creates its objects and passes them to the services.
 */
@NullMarked
package io.tidemark.server.request;

import org.jspecify.annotations.NullMarked;
