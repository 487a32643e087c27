package io.tidemark.standby;

import com.google.common.collect.Comparators;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.Source;
import io.tidemark.standby.cluster.SourceConnection;
import io.tidemark.standby.cluster.SourceConnector;
import io.tidemark.standby.cluster.StandbyException;
import io.tidemark.statemachine.standby.Standby;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Runs one kind of work with the source while this member leads, and starts it again on a new
 * connection after a failure. Ends when the cluster no longer has a source, or when its thread is
 * interrupted.
 */
final class LeaderTask implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderTask.class);
  private static final Duration MIN_PAUSE = Duration.ofMillis(100);
  private static final Duration MAX_PAUSE = Duration.ofSeconds(2);

  /** An attempt may have downloaded a snapshot, so the pause after it grows with its duration. */
  private static final Duration MAX_PAUSE_AFTER_REFUSAL = Duration.ofMinutes(5);

  private final LocalCluster local;
  private final SourceConnector connector;
  private final Work work;
  private volatile @Nullable Failure failure;
  private Duration pause = MIN_PAUSE;
  private long checkpointNanos;

  /**
   * Why the last attempt has failed.
   *
   * @param isOutage whether a cluster has merely not responded
   */
  record Failure(String text, boolean isOutage) {}

  /** Work that ends only with an exception. */
  interface Work {
    /**
     * Does the work.
     *
     * @param checkpoint must be called after each step that has succeeded; throws to end the work
     */
    void run(SourceConnection source, Runnable checkpoint) throws IOException;

    /** Returns whether a leader does this work now. By default, it does if the standby can copy. */
    default boolean isDue(LocalCluster local) {
      return local.isActive() && local.obstacle().isEmpty();
    }

    default void onFailure() {}

    default void onIdle() {}
  }

  LeaderTask(LocalCluster local, Source source, Work work) {
    this.local = local;
    this.connector = new SourceConnector(source, local);
    this.work = work;
  }

  /** Thread-safe. */
  Optional<Failure> failure() {
    return Optional.ofNullable(failure);
  }

  @Override
  public void run() {
    try {
      while (local.isActive() || work.isDue(local)) {
        boolean due = isDue();
        if (due) {
          attempt();
        } else {
          reset();
        }
        var unused = local.await(() -> isDue() != due, pause);
      }
    } catch (StatusRuntimeException interrupted) {
      // The member is stopping.
    }
    reset();
  }

  private void reset() {
    work.onIdle();
    connector.onSuccess();
    failure = null;
    pause = MIN_PAUSE;
  }

  private boolean isDue() {
    return local.leads() && work.isDue(local);
  }

  private void attempt() {
    checkpointNanos = local.nanoTime();
    try {
      local.catchUp();
      try (SourceConnection connection = connector.connect()) {
        work.run(connection, this::checkpoint);
      } catch (StandbyException.Contradiction e) {
        throw connector.onFailure(e);
      }
    } catch (IOException | RuntimeException e) {
      if (isDue() && !Thread.currentThread().isInterrupted()) {
        onFailure(e);
        connector.replacement().ifPresent(this::halt);
      }
    }
  }

  private void checkpoint() {
    if (!isDue()) {
      throw Status.ABORTED
          .withDescription(EtcdError.STANDBY_CHANGED.message())
          .asRuntimeException();
    }
    connector.onSuccess();
    failure = null;
    pause = MIN_PAUSE;
    checkpointNanos = local.nanoTime();
  }

  private void halt(String evidence) {
    if (local.standby() instanceof Standby.Halted) {
      return;
    }
    String cause = "the history of the source has been replaced, as by a restore: " + evidence;
    LOG.atLevel(local.isActive() ? Level.ERROR : Level.INFO)
        .addKeyValue("error", cause)
        .log("the standby stops following its source");
    try {
      local.propose(
          StandbyCommand.newBuilder()
              .setHalt(
                  cause
                      + ". Create a new standby, or keep this one's data with `standby promote --force`"));
    } catch (StatusRuntimeException e) {
      onFailure(e);
    }
  }

  private void onFailure(Exception cause) {
    work.onFailure();
    pause = Comparators.min(pause.multipliedBy(2), MAX_PAUSE);
    if (!(cause instanceof StatusRuntimeException)) {
      Duration wasted = Duration.ofNanos(local.nanoTime() - checkpointNanos);
      pause = Comparators.min(pause.plus(wasted.multipliedBy(2)), MAX_PAUSE_AFTER_REFUSAL);
    }
    Failure latest =
        new Failure(StandbyException.describe(cause), StandbyException.isOutage(cause));
    if (!latest.equals(failure) && (local.isActive() || !latest.isOutage)) {
      LOG.atWarn().addKeyValue("error", latest.text).log("failed to follow the source; will retry");
    }
    failure = latest;
  }
}
