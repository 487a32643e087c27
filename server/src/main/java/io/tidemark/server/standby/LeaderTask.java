package io.tidemark.server.standby;

import com.google.common.collect.Comparators;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one kind of work with the source while this member leads a standby, and starts it again on a
 * new connection after a failure. Ends with the promotion, or when its thread is interrupted.
 */
final class LeaderTask implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderTask.class);
  private static final Duration MIN_PAUSE = Duration.ofMillis(100);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

  /** An attempt may have downloaded a snapshot, so the pause after it grows with its duration. */
  private static final Duration MAX_PAUSE_AFTER_REFUSAL = Duration.ofMinutes(5);

  private final LocalCluster local;
  private final Source source;
  private final Work work;
  private volatile String error = "";
  private Duration pause = MIN_PAUSE;
  private long checkpointNanos;

  /** Work that ends only with an exception. */
  interface Work {
    /**
     * Does the work.
     *
     * @param checkpoint must be called after each step that has succeeded; throws to end the work
     */
    void run(SourceConnection source, Runnable checkpoint) throws IOException, InterruptedException;
  }

  LeaderTask(LocalCluster local, Source source, Work work) {
    this.local = local;
    this.source = source;
    this.work = work;
  }

  /** Returns the failure of the last attempt, or an empty string. Thread-safe. */
  String error() {
    return error;
  }

  @Override
  public void run() {
    try {
      while (local.standby().isActive() && !local.standby().isHalted()) {
        boolean due = isDue();
        if (due) {
          attempt();
        } else {
          error = "";
          pause = MIN_PAUSE;
        }
        local.pause(pause, () -> isDue() != due);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isDue() {
    Standby standby = local.standby();
    return local.leads().getAsBoolean() && standby.isActive() && !standby.isHalted();
  }

  private void attempt() throws InterruptedException {
    checkpointNanos = System.nanoTime();
    try {
      local.catchUp();
      local.requireNoObstacle();
      try (SourceConnection connection = source.connect()) {
        work.run(connection, this::checkpoint);
      }
    } catch (StandbyException.HistoryReplaced e) {
      halt(StandbyException.describe(e));
    } catch (IOException | RuntimeException e) {
      onFailure(e);
    }
  }

  private void checkpoint() {
    if (!isDue()) {
      throw RpcStatus.of(EtcdError.STANDBY_CHANGED).asRuntimeException();
    }
    error = "";
    pause = MIN_PAUSE;
    checkpointNanos = System.nanoTime();
  }

  private void halt(String reason) {
    LOG.atError().addKeyValue("error", reason).log("the standby stops following its source");
    try {
      local.propose(StandbyCommand.newBuilder().setHalt(reason));
    } catch (StatusRuntimeException e) {
      onFailure(e);
    }
  }

  private void onFailure(Exception failure) {
    if (!isDue() || Thread.currentThread().isInterrupted()) {
      return;
    }
    pause = Comparators.min(pause.multipliedBy(2), MAX_PAUSE);
    if (!(failure instanceof StatusRuntimeException)) {
      Duration wasted = Duration.ofNanos(System.nanoTime() - checkpointNanos);
      pause = Comparators.min(MAX_PAUSE.plus(wasted.multipliedBy(2)), MAX_PAUSE_AFTER_REFUSAL);
    }
    String text = StandbyException.describe(failure);
    if (!text.equals(error)) {
      LOG.atWarn().addKeyValue("error", text).log("failed to follow the source; will retry");
    }
    error = text;
  }
}
