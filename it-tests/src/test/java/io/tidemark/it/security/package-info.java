/** Who may do what: users, roles and tokens on real clusters, compared with etcd. */
@NullMarked
package io.tidemark.it.security;

import org.jspecify.annotations.NullMarked;
