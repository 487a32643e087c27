/**
 * The command line of {@code tidemark-bench}, a load generator for any etcd v3 API server. Neither
 * this package nor its subpackages start or stop servers.
 */
@NullMarked
package io.tidemark.tools.bench;

import org.jspecify.annotations.NullMarked;
