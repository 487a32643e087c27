package io.tidemark.tools.client;

import io.grpc.Status;

/** The result of a unary gRPC call: either a response or an error status. */
public sealed interface CallResult<T> {
  /** A call that returned a response. */
  record Success<T>(T response) implements CallResult<T> {}

  /** A call that failed with a gRPC status. */
  record Failure<T>(Status status) implements CallResult<T> {}

  /**
   * Returns the response, or throws an {@link AssertionError} with the status if the call failed.
   */
  default T orThrow() {
    return switch (this) {
      case Success<T>(T response) -> response;
      case Failure<T>(Status status) -> throw new AssertionError("call failed: " + status);
    };
  }

  /** Returns whether the call returned a response. */
  default boolean isSuccess() {
    return this instanceof Success<T>;
  }

  /**
   * Returns the status code and description of a failure, or {@code OK} followed by the response.
   */
  default String describe() {
    return switch (this) {
      case Success<T>(T response) -> "OK " + response;
      case Failure<T>(Status status) -> status.getCode() + " " + status.getDescription();
    };
  }
}
