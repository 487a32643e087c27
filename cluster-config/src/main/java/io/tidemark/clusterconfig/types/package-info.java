/**
 * Parsing and formatting of etcd's basic types: URLs, host and port, member and cluster IDs, and Go
 * durations.
 */
@NullMarked
package io.tidemark.clusterconfig.types;

import org.jspecify.annotations.NullMarked;
