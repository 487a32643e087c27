/**
 * The {@code etcdserverpb.Maintenance} service: status, alarms, defragmentation, hashes, snapshots,
 * leadership transfer and downgrade.
 *
 * <p>Decides nothing that members have to agree on. {@code Member} is the only user. Callbacks run
 * on event loops and don't block; each backup has a thread {@code tidemark-<member>-backup}, and
 * hashes share {@code tidemark-<member>-hash}.
 */
@NullMarked
package io.tidemark.server.service.maintenance;

import org.jspecify.annotations.NullMarked;
