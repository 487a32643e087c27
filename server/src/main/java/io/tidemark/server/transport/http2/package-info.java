/**
 * Serves HTTP/2 on the connection handler of grpc-netty, and adds what gRPC has no public API for:
 * HTTP requests beside gRPC calls, limits on streams, backpressure, and responses in parts.
 *
 * <p>All of the server's access to the internals of grpc-netty and of Netty's HTTP/2 codec lies in
 * this package. {@code docs/internals/library-internals.md} lists each assumption with its test.
 */
@NullMarked
package io.tidemark.server.transport.http2;

import org.jspecify.annotations.NullMarked;
