/** Limits on the connections, heap and network buffers that clients can hold, for all protocols. */
@NullMarked
package io.tidemark.server.transport.limits;

import org.jspecify.annotations.NullMarked;
