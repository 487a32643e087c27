/**
 * The TLS context of the client port, and the self-signed certificates of {@code --auto-tls} and
 * {@code --peer-auto-tls}.
 */
@NullMarked
package io.tidemark.server.transport.tls;

import org.jspecify.annotations.NullMarked;
