/**
 * The client side of etcd's v3 discovery protocol: a new member registers in another cluster, the
 * discovery service, and reads its initial cluster from there. The service needs only etcd's KV,
 * Watch and Auth APIs, so it can be etcd or Tidemark.
 *
 * <p>Knows the configuration and the API, and nothing of a running member. Writes no files. Runs on
 * the starting thread and blocks it.
 */
@NullMarked
package io.tidemark.server.discovery;

import org.jspecify.annotations.NullMarked;
