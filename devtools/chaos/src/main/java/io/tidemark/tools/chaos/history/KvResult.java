package io.tidemark.tools.chaos.history;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;

/**
 * The outcome of an operation as seen by its client. The three cases correspond to Jepsen's {@code
 * :ok}, {@code :fail} and {@code :info} completions.
 */
public sealed interface KvResult {
  <R> R accept(Visitor<R> visitor);

  /**
   * A successful response ({@code :ok}).
   *
   * @param memberId the ID of the member that responded
   * @param revision the header revision of the response
   * @param changed whether the response reports that the store was modified
   * @param kvs the returned key-value pairs: the previous ones, sorted by key, if the store was
   *     modified; otherwise the ones that were read
   * @param count for a range response, the number of keys in the range regardless of the limit
   */
  record Success(long memberId, long revision, boolean changed, List<KeyValue> kvs, long count)
      implements KvResult {
    public Success {
      kvs = List.copyOf(kvs);
    }

    /** Creates a result that was not truncated by a limit. */
    public Success(long memberId, long revision, boolean changed, List<KeyValue> kvs) {
      this(memberId, revision, changed, kvs, kvs.size());
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.success(this);
    }
  }

  /** A definite failure ({@code :fail}): the operation did not take effect. */
  record Rejected(String error) implements KvResult {
    /** Returns whether this failure is the given etcd error. */
    boolean is(EtcdError expected) {
      return error.endsWith(expected.message());
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.rejected(this);
    }
  }

  /**
   * An indeterminate failure ({@code :info}), such as a timeout: the operation may or may not have
   * taken effect.
   */
  record Unknown(String error) implements KvResult {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.unknown(this);
    }
  }

  /** Returns the response if the operation succeeded. */
  default Optional<Success> success() {
    return accept(
        new Visitor<>() {
          @Override
          public Optional<Success> success(Success success) {
            return Optional.of(success);
          }

          @Override
          public Optional<Success> rejected(Rejected rejected) {
            return Optional.empty();
          }

          @Override
          public Optional<Success> unknown(Unknown unknown) {
            return Optional.empty();
          }
        });
  }

  /** Returns whether the operation definitely did not take effect. */
  default boolean isRejected() {
    return accept(
        new Visitor<>() {
          @Override
          public Boolean success(Success success) {
            return false;
          }

          @Override
          public Boolean rejected(Rejected rejected) {
            return true;
          }

          @Override
          public Boolean unknown(Unknown unknown) {
            return false;
          }
        });
  }

  /** A visitor over the kinds of result. */
  interface Visitor<R> {
    R success(Success success);

    R rejected(Rejected rejected);

    R unknown(Unknown unknown);
  }
}
