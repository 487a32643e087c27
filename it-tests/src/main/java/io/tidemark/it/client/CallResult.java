package io.tidemark.it.client;

import io.grpc.Status;

/** How one call ended: with an answer, or with a status. */
public sealed interface CallResult<T> {
  /** The answer. */
  record Success<T>(T response) implements CallResult<T> {
    @Override
    public <R> R accept(Visitor<T, R> visitor) {
      return visitor.onSuccess(response);
    }
  }

  /** The status instead of an answer. */
  record Failure<T>(Status status) implements CallResult<T> {
    @Override
    public <R> R accept(Visitor<T, R> visitor) {
      return visitor.onFailure(status);
    }
  }

  <R> R accept(Visitor<T, R> visitor);

  /** One method per kind of end. */
  interface Visitor<T, R> {
    R onSuccess(T response);

    R onFailure(Status status);
  }

  /** The answer, or an assertion error that shows the status. */
  default T orThrow() {
    return accept(
        new Visitor<>() {
          @Override
          public T onSuccess(T response) {
            return response;
          }

          @Override
          public T onFailure(Status status) {
            throw new AssertionError("refused: " + status);
          }
        });
  }

  /** Whether there was an answer. */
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

  /** {@code CODE text} of the status, or {@code OK} and the answer. */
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
