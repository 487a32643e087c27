package io.tidemark.common.concurrent;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Utilities for terminating chains of futures. An exception thrown by a callback only fails the
 * stage that the chain returns, so it is lost if that stage is discarded. Thread-safe.
 */
public final class Futures {
  private static final Logger LOG = LoggerFactory.getLogger(Futures.class);

  private Futures() {}

  /** Logs an error if the stage fails. Cancellation is part of a shutdown and is not logged. */
  public static void logFailure(CompletionStage<?> stage) {
    var unused =
        stage.exceptionally(failure -> {
          Throwable cause = unwrap(failure);
          if (!(cause instanceof CancellationException)) {
            LOG.error("asynchronous task failed", cause);
          }
          return null;
        });
  }

  /**
   * Runs a callback that handles both the result and the failure of a stage, and logs an error only
   * if the callback itself throws.
   */
  public static <T> void whenComplete(
      CompletionStage<T> stage, BiConsumer<T, @Nullable Throwable> callback) {
    whenComplete(stage, callback, Runnable::run);
  }

  /**
   * Like {@link #whenComplete(CompletionStage, BiConsumer)}, but runs the callback on the given
   * executor.
   */
  public static <T> void whenComplete(
      CompletionStage<T> stage, BiConsumer<T, @Nullable Throwable> callback, Executor executor) {
    logFailure(
        stage.handleAsync(
            (result, failure) -> {
              callback.accept(result, failure);
              return null;
            },
            executor));
  }

  /** Returns the exception that a dependent stage has wrapped in a {@link CompletionException}. */
  public static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }
}
