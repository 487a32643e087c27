package io.tidemark.server.service.concurrency;

import io.grpc.Status;
import io.tidemark.server.rpc.Responder;
import java.util.concurrent.CompletionException;

/** Ends a call of these services. Whatever went wrong, the code is UNKNOWN and the text says it. */
final class CallRejectedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  CallRejectedException(String message) {
    super(message, null, false, false);
  }

  /** Tells the client why its call failed. */
  static void report(Responder responder, Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (cause instanceof CallRejectedException) {
      responder.fail(Status.UNKNOWN.withDescription(cause.getMessage()));
    } else {
      responder.failInternal(cause);
    }
  }
}
