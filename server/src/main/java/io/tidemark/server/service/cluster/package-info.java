/**
 * The {@code etcdserverpb.Cluster} service: lists, adds, updates, promotes and removes members.
 *
 * <p>Decides nothing that members have to agree on. {@code Member} is the only user. Callbacks run
 * on event loops and don't block.
 */
@NullMarked
package io.tidemark.server.service.cluster;

import org.jspecify.annotations.NullMarked;
