/**
 * What the peer port and the client ports share: event loops, the server side of TLS handshakes and
 * the limit on connections. Netty is an optional dependency of this module, so a module that uses
 * this package must have it.
 */
@NullMarked
package io.tidemark.common.net;

import org.jspecify.annotations.NullMarked;
