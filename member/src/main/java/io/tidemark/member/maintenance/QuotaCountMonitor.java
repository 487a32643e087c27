package io.tidemark.member.maintenance;

import io.tidemark.api.logpb.CountQuotasRequest;
import io.tidemark.common.concurrent.OnDemandTimer;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.quota.QuotaCounter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * On the leader, counts the usage of new quotas and after each compaction, and proposes the result.
 * A count scans the store on the executor, so it delays no write. Thread-safe; no method blocks.
 */
final class QuotaCountMonitor implements AutoCloseable {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  private final LocalStore store;
  private final BooleanSupplier isLeader;
  private final Function<Command, CompletableFuture<?>> propose;
  private final OnDemandTimer timer;
  private volatile boolean closed;

  // Confined to the executor.
  private CompletableFuture<?> proposal = CompletableFuture.completedFuture(null);
  private @Nullable CompletableFuture<?> compaction;

  QuotaCountMonitor(
      LocalStore store,
      BooleanSupplier isLeader,
      Function<Command, CompletableFuture<?>> propose,
      ScheduledExecutorService executor) {
    this.store = store;
    this.isLeader = isLeader;
    this.propose = propose;
    this.timer = new OnDemandTimer(executor, POLL_INTERVAL, this::tick);
  }

  /** Starts counting, if this is the leader and a quota needs it. */
  void wakeUp() {
    if (!store.quotas().isEmpty() && !isStopped()) {
      timer.armAfter(Duration.ZERO);
    }
  }

  private boolean isStopped() {
    return closed || !isLeader.getAsBoolean();
  }

  private void tick() {
    if (isStopped()) {
      return;
    }
    if (compaction == null) {
      compaction = store.physicalCompaction(store.compactRevision());
    }
    // The store's own size shrinks only with physical compaction, so a tenant must wait for that.
    if (!proposal.isDone() || (!compaction.isDone() && !store.quotas().hasUncounted())) {
      timer.arm();
      return;
    }
    compaction = null;
    CountQuotasRequest request;
    try (ReadView view = store.view()) {
      request = QuotaCounter.count(view, this::isStopped);
    }
    if (request.getCorrectionsCount() > 0) {
      proposal = propose.apply(Command.of(m -> m.setCountQuotas(request)));
      timer.arm(); // the proposal may fail, or leave quotas for another
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
