package io.tidemark.it.client;

import io.grpc.Status;

/** How one call ended: with an answer, or with a status. */
public sealed interface CallResult<T> {
  /** The answer. */
  record Success<T>(T response) implements CallResult<T> {
    @Override
    public <R> R on(Visitor<T, R> cases) {
      return cases.answered(response);
    }
  }

  /** The status instead of an answer. */
  record Failure<T>(Status status) implements CallResult<T> {
    @Override
    public <R> R on(Visitor<T, R> cases) {
      return cases.refused(status);
    }
  }

  <R> R on(Visitor<T, R> cases);

  /** One method per kind of end. */
  interface Visitor<T, R> {
    R answered(T response);

    R refused(Status status);
  }

  /** The answer, or an assertion error that shows the status. */
  default T answer() {
    return on(
        new Visitor<>() {
          @Override
          public T answered(T response) {
            return response;
          }

          @Override
          public T refused(Status status) {
            throw new AssertionError("refused: " + status);
          }
        });
  }

  /** Whether there was an answer. */
  default boolean answered() {
    return on(
        new Visitor<>() {
          @Override
          public Boolean answered(T response) {
            return true;
          }

          @Override
          public Boolean refused(Status status) {
            return false;
          }
        });
  }

  /** {@code CODE text} of the status, or {@code OK} and the answer. */
  default String outcome() {
    return on(
        new Visitor<>() {
          @Override
          public String answered(T response) {
            return "OK " + response;
          }

          @Override
          public String refused(Status status) {
            return status.getCode() + " " + status.getDescription();
          }
        });
  }
}
