/**
 * Keeps a standby equal to its source, which may be etcd or Tidemark, and promotes it. {@link
 * io.tidemark.server.standby.StandbyService} is the only way in.
 *
 * <p>The leader copies revisions with a {@code RevisionFollower}, and everything that a watch does
 * not show with a {@code Reconciler}. Both only propose commands, which {@link
 * io.tidemark.statemachine.standby.StandbyApplier} checks. Each member has a {@code SourceMonitor}
 * for its lag and its linearizable reads, and can run a {@code Promotion}.
 *
 * <p>These classes block on threads of their own. A failed call to the source or to the own cluster
 * throws {@link io.grpc.StatusRuntimeException}, and is followed by a new connection.
 */
@NullMarked
package io.tidemark.server.standby;

import org.jspecify.annotations.NullMarked;
