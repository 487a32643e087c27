/**
 * The HTTP request, response, handler and router types, independent of Netty. Handlers are called
 * on an event loop and must not block.
 */
@NullMarked
package io.tidemark.server.http;

import org.jspecify.annotations.NullMarked;
