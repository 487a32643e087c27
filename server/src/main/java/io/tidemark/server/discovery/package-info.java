/**
 * The client side of etcd's v3 discovery protocol: a new member registers in another cluster, the
 * discovery service, and reads its initial cluster from there. The service needs only etcd's KV,
 * Watch and Auth APIs, so it can be etcd or Tidemark.
 *
 * <p>This package depends on the configuration and the API, but not on a running member. It writes
 * no files and blocks the thread that starts the member.
 */
@NullMarked
package io.tidemark.server.discovery;

import org.jspecify.annotations.NullMarked;
