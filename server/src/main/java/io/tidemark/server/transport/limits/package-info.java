/**
 * Limits on the connections, heap and network buffers that clients can hold, and the detection of
 * stalled clients.
 */
@NullMarked
package io.tidemark.server.transport.limits;

import org.jspecify.annotations.NullMarked;
