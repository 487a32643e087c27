package io.tidemark.tools.client;

import io.grpc.Status;

/** The result of a unary gRPC call: either a response or an error status. */
public sealed interface CallResult<T> {
  /** A call that returned a response. */
  record Success<T>(T response) implements CallResult<T> {
    @Override
    public <R> R accept(Visitor<T, R> visitor) {
      return visitor.onSuccess(response);
    }
  }

  /** A call that failed with a gRPC status. */
  record Failure<T>(Status status) implements CallResult<T> {
    @Override
    public <R> R accept(Visitor<T, R> visitor) {
      return visitor.onFailure(status);
    }
  }

  <R> R accept(Visitor<T, R> visitor);

  /** A visitor over the two kinds of result. */
  interface Visitor<T, R> {
    R onSuccess(T response);

    R onFailure(Status status);
  }

  /**
   * Returns the response, or throws an {@link AssertionError} with the status if the call failed.
   */
  default T orThrow() {
    return accept(
        new Visitor<>() {
          @Override
          public T onSuccess(T response) {
            return response;
          }

          @Override
          public T onFailure(Status status) {
            throw new AssertionError("call failed: " + status);
          }
        });
  }

  /** Returns whether the call returned a response. */
  default boolean isSuccess() {
    return accept(
        new Visitor<>() {
          @Override
          public Boolean onSuccess(T response) {
            return true;
          }

          @Override
          public Boolean onFailure(Status status) {
            return false;
          }
        });
  }

  /**
   * Returns the status code and description of a failure, or {@code OK} followed by the response.
   */
  default String describe() {
    return accept(
        new Visitor<>() {
          @Override
          public String onSuccess(T response) {
            return "OK " + response;
          }

          @Override
          public String onFailure(Status status) {
            return status.getCode() + " " + status.getDescription();
          }
        });
  }
}
