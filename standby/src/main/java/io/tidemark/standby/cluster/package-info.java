/**
 * The two clusters as the rest of this module sees them: the interfaces {@link
 * io.tidemark.standby.cluster.LocalCluster} and {@link io.tidemark.standby.cluster.Source}, and the
 * rules on which members of a source may be trusted.
 *
 * <p>All time and all I/O pass through these interfaces, so a simulation can replace them. Their
 * methods block. A failed call throws {@link io.grpc.StatusRuntimeException}, has an unknown
 * outcome, and is followed by a new connection.
 */
@NullMarked
package io.tidemark.standby.cluster;

import org.jspecify.annotations.NullMarked;
