/**
 * Keeps a standby equal to its source, which may be etcd or Tidemark, and promotes it. {@link
 * io.tidemark.standby.StandbyService} is the way in, and owns the threads.
 *
 * <p>The leader runs three tasks: one copies revisions, one copies what a watch does not show, and
 * one guards the fence. All three only propose commands, which {@link
 * io.tidemark.statemachine.standby.StandbyApplier} checks. Each member has a {@code SourceMonitor}
 * for its lag and its linearizable reads, and can run a promotion.
 */
@NullMarked
package io.tidemark.standby;

import org.jspecify.annotations.NullMarked;
