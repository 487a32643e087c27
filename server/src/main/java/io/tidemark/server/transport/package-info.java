/**
 * The Netty server behind the client and metrics ports, which serves gRPC, HTTP/1.1 and HTTP/2 on
 * one listener.
 *
 * <p>Everything that leans on internal types of grpc-netty lives here and nowhere else. No service
 * logic: handlers come in from outside. {@code Member} is the only user. The event loops own every
 * handler; nothing in here blocks them.
 */
@NullMarked
package io.tidemark.server.transport;

import org.jspecify.annotations.NullMarked;
