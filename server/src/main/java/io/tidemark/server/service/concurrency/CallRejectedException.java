package io.tidemark.server.service.concurrency;

import io.grpc.Status;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.CompletableFuture;

/**
 * Fails a Lock or Election call. The status code is always UNKNOWN, and the message gives the
 * cause.
 */
final class CallRejectedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  CallRejectedException(String message) {
    super(message, null, false, false);
  }

  /**
   * Fails the call with the exception's message, or with an internal error if the exception is of
   * another type.
   */
  static void report(Responder responder, Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    if (cause instanceof CallRejectedException) {
      responder.fail(Status.UNKNOWN.withDescription(cause.getMessage()));
    } else {
      responder.failInternal(cause);
    }
  }

  /** Calls {@link #report} if the stage fails. */
  static void reportFailure(Responder responder, CompletableFuture<?> stage) {
    Futures.whenComplete(
        stage,
        (result, failure) -> {
          if (failure != null) {
            report(responder, failure);
          }
        });
  }
}
