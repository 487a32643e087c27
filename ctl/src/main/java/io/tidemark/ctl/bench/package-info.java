/**
 * The command line of {@code tidemarkctl bench}, a load generator for any server of the etcd v3
 * API. Neither this package nor its subpackages start or stop servers.
 */
@NullMarked
package io.tidemark.ctl.bench;

import org.jspecify.annotations.NullMarked;
