/**
 * The low-overhead gRPC client of the load generator, which leaves responses unparsed where it can.
 * Responses are handled on the Netty event loops.
 */
@NullMarked
package io.tidemark.tools.bench.client;

import org.jspecify.annotations.NullMarked;
