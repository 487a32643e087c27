/**
 * The Netty server behind the client and metrics ports, which serves gRPC, HTTP/1.1 and HTTP/2 on
 * one listener.
 *
 * <p>It contains no service logic; {@code Member} supplies the handlers. All handlers run on event
 * loops, and none blocks.
 */
@NullMarked
package io.tidemark.server.transport;

import org.jspecify.annotations.NullMarked;
