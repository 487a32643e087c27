package io.tidemark.jetcd.cache;

import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.grpc.StatusRuntimeException;
import java.time.Duration;

/** Creates and classifies the errors of lists and watches. */
final class CacheErrors {
  private CacheErrors() {}

  /** Has the code of a compacted or future revision, because it also needs a new list. */
  static EtcdException diverged(String evidence) {
    return EtcdExceptionFactory.newEtcdException(
        ErrorCode.OUT_OF_RANGE, "the store was restored or replaced: " + evidence);
  }

  static EtcdException timedOut(String request, Duration timeout) {
    return EtcdExceptionFactory.newEtcdException(
        ErrorCode.DEADLINE_EXCEEDED,
        "no response to a %s request within %d ms; check the endpoints and the cluster's health"
            .formatted(request, timeout.toMillis()));
  }

  /** Finds the innermost status, because jetcd reports any failure to log in as UNAUTHENTICATED. */
  static EtcdException unwrap(Throwable error) {
    Throwable innermost = error;
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof StatusRuntimeException) {
        innermost = cause;
      }
    }
    return EtcdExceptionFactory.toEtcdException(innermost);
  }

  static boolean isPermanent(EtcdException error) {
    return switch (error.getErrorCode()) {
      case PERMISSION_DENIED, FAILED_PRECONDITION, UNIMPLEMENTED -> true;
      case INVALID_ARGUMENT -> !mentions(error, "revision of auth store is old");
      default -> false;
    };
  }

  static boolean mentions(EtcdException error, String text) {
    return String.valueOf(error.getMessage()).contains(text);
  }
}
