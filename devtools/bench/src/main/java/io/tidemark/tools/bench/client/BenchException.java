package io.tidemark.tools.bench.client;

import io.grpc.StatusRuntimeException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;

/**
 * Thrown when a benchmark cannot be set up or completed, for example because a server rejected a
 * setup request or did not respond.
 */
public final class BenchException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public BenchException(String message) {
    super(message);
  }

  public BenchException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Describes a failure for the user, without the names of exception classes. */
  public static String describe(Throwable failure) {
    Throwable cause = failure.getCause();
    if (failure instanceof StatusRuntimeException rpc) {
      return ClientLoops.formatStatus(rpc.getStatus());
    }
    if (failure instanceof NoSuchFileException missing) {
      return missing.getFile() + ": no such file or directory";
    }
    if (failure instanceof AccessDeniedException denied) {
      return denied.getFile() + ": permission denied";
    }
    // An exception that only wraps another has the cause's class name in its message, so describe
    // the cause instead.
    if (cause != null && cause.toString().equals(failure.getMessage())) {
      return describe(cause);
    }
    return Objects.requireNonNullElse(failure.getMessage(), "no details available");
  }
}
