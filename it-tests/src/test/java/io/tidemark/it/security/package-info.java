/** Integration tests of authentication, authorization and TLS, some of them compared with etcd. */
@NullMarked
package io.tidemark.it.security;

import org.jspecify.annotations.NullMarked;
