/**
 * The request path that all services share: require-leader, authorization and quota checks,
 * linearizable reads, proposals and response headers.
 *
 * <p>No service logic and no transport. Used by the service packages; {@code Member} fills it in.
 */
@NullMarked
package io.tidemark.server.request;

import org.jspecify.annotations.NullMarked;
