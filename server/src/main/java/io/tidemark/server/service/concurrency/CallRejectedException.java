package io.tidemark.server.service.concurrency;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.quota.QuotaRejection;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Fails a Lock or Election call. The status code is UNKNOWN, except for "too many requests" and
 * quotas, and the message gives the cause.
 */
final class CallRejectedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final @Nullable EtcdError error;

  CallRejectedException(String message) {
    super(message, null, false, false);
    this.error = null;
  }

  CallRejectedException(EtcdError error) {
    super(error.message(), null, false, false);
    this.error = error;
  }

  CallRejectedException(QuotaRejection rejection) {
    super(rejection.message(), null, false, false);
    this.error = rejection.error();
  }

  /**
   * Fails the call with the exception's message, or with an internal error if the exception is of
   * another type.
   */
  static void report(Responder responder, Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    if (cause instanceof CallRejectedException rejected) {
      Status overload = RpcStatus.of(EtcdError.TOO_MANY_REQUESTS);
      String message = String.valueOf(cause.getMessage());
      Status status =
          message.startsWith("etcdserver: too many requests")
              ? overload
              : Status.UNKNOWN.withDescription(message);
      if (rejected.error == EtcdError.PREFIX_BYTES_EXCEEDED
          || rejected.error == EtcdError.PREFIX_KEYS_EXCEEDED) {
        responder.fail(rejected.error, RpcStatus.of(rejected.error).withDescription(message));
      } else if (rejected.error != null) {
        responder.fail(rejected.error, status);
      } else {
        responder.fail(status);
      }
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
