/**
 * The gRPC transport between members: name resolution, TLS, Unix sockets, connection limits and the
 * executors of peer calls.
 */
@NullMarked
package io.tidemark.raftcore.transport;

import org.jspecify.annotations.NullMarked;
