/** The differential test of certificates and TLS flags, with its tables, client and fake peers. */
@NullMarked
package io.tidemark.it.security.tls;

import org.jspecify.annotations.NullMarked;
