package io.tidemark.raftcore.ratis.workaround;

import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.TimeoutExecutor;
import org.apache.ratis.util.function.CheckedRunnable;

/**
 * Lets the timer of a leadership transfer abort only that transfer.
 *
 * <p>Ratis never cancels the timer, and aborts whichever transfer is pending when it fires. The
 * leader then appends entries again while the transferee campaigns, which loses the election, and
 * the cluster has no leader for an election timeout.
 */
public final class TransferTimerFix implements TimeoutExecutor {
  private final TimeoutExecutor timers = TimeoutExecutor.getInstance();
  private final AtomicReference<?> pending;

  private TransferTimerFix(AtomicReference<?> pending) {
    this.pending = pending;
  }

  /** Must be called before the first transfer. */
  public static void install(RaftServer.Division division) {
    Object transfers = RatisReflection.getField(division, "transferLeadership");
    AtomicReference<?> pending =
        (AtomicReference<?>) RatisReflection.getField(transfers, "pending");
    RatisReflection.setField(transfers, "scheduler", new TransferTimerFix(pending));
  }

  @Override
  public int getTaskCount() {
    return timers.getTaskCount();
  }

  @Override
  public <E extends Throwable> void onTimeout(
      TimeDuration timeout, CheckedRunnable<E> abort, Consumer<E> errorHandler) {
    Object transfer = pending.get();
    CheckedRunnable<E> abortIfPending =
        () -> {
          if (transfer != null && transfer.equals(pending.get())) {
            abort.run();
          }
        };
    timers.onTimeout(timeout, abortIfPending, errorHandler);
  }
}
