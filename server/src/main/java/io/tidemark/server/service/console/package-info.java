/**
 * Implements the {@code tidemarkpb.Console} service: the read-only RPCs that the web console uses
 * in addition to etcd's API.
 */
@NullMarked
package io.tidemark.server.service.console;

import org.jspecify.annotations.NullMarked;
