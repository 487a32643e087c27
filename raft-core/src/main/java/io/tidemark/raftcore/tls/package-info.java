/** The server side of TLS handshakes, for the peer port and the client ports. */
@NullMarked
package io.tidemark.raftcore.tls;

import org.jspecify.annotations.NullMarked;
